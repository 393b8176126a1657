package daemon

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/textfile"
)

// caName is the name of the files of the CA.
const caName = "ca"

// MaxCertDays is the longest validity of a certificate.
const MaxCertDays = 3650

// CertsConfig describes the certificates to make.
type CertsConfig struct {
	// Dir is the directory for the files. It is made if necessary.
	Dir string
	// Names of the daemons; each gets NAME.crt and NAME.key.
	Names []string
	// Hosts are the IP addresses and host names of the daemons, in addition to loopback.
	Hosts []string
	// Days is the validity of the certificates. They expire no later than the CA.
	Days int
	// Force replaces existing certificates. NewCA replaces the CA. Certificates that the old CA
	// signed are then no longer trusted.
	Force, NewCA bool
}

func (c CertsConfig) validate() error {
	const label = `[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?`
	hostName := regexp.MustCompile(`^(\*\.)?` + label + `(\.` + label + `)*\.?$`)
	certName := regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`) // it becomes the name of a file
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	for i, name := range c.Names {
		switch {
		case !certName.MatchString(name):
			wrong("name %q: use 1 to 64 of the characters a-z A-Z 0-9 . _ - and begin with a letter or digit", name)
		case strings.EqualFold(name, caName):
			wrong("name %q is reserved for the CA", name)
		case slices.ContainsFunc(c.Names[:i], func(other string) bool { return strings.EqualFold(name, other) }):
			wrong("name %q is given twice", name) // some file systems ignore case
		}
	}
	for _, host := range c.Hosts {
		onlyNumbers := strings.Trim(host, "0123456789.") == "" // such as a mistyped IP address
		isHostName := !onlyNumbers && len(host) <= 253 && hostName.MatchString(host)
		if net.ParseIP(host) == nil && !isHostName {
			wrong("host %q: must be an IP address or a host name, without a port", host)
		}
	}
	if c.Days < 1 || c.Days > MaxCertDays {
		wrong("days must be 1 to %d, not %d", MaxCertDays, c.Days)
	}
	return errors.Join(errs...)
}

// MakeCerts makes a certificate for each name. Servers and clients can use it. If the directory has
// no CA, or if NewCA is set, MakeCerts also makes a development CA. It returns the paths of the new
// files.
func MakeCerts(c CertsConfig) (written []string, err error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(c.Dir, 0o755); err != nil { //nolint:gosec // certificates are public, and keys have modes of their own
		return nil, err
	}
	ca, err := loadCA(c.Dir)
	if err != nil && !c.NewCA {
		return nil, err
	}
	var files []certFile
	add := func(name string, cert *tls.Certificate, replace bool) error {
		certPEM, keyPEM, err := encode(cert)
		path := filepath.Join(c.Dir, name)
		for _, f := range []certFile{{path + ".key", keyPEM, 0o600}, {path + ".crt", certPEM, 0o644}} {
			_, statErr := os.Lstat(f.path)
			if exists := statErr == nil; exists && !replace {
				return fmt.Errorf("%s: %w", f.path, fs.ErrExist)
			}
			files = append(files, f)
		}
		return err
	}
	if ca == nil || c.NewCA {
		if ca, err = newCA(); err == nil {
			err = add(caName, ca, c.NewCA)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, name := range c.Names {
		cert, err := sign(ca, name, c.Hosts, c.Days)
		if err == nil {
			err = add(name, cert, c.Force)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, f := range files { // only now, so that nothing is written if a file exists
		if err := atomicfile.Write(f.path, f.mode, false, f.pem); err != nil {
			return written, err
		}
		written = append(written, f.path)
	}
	return written, nil
}

type certFile struct {
	path string
	pem  []byte
	mode fs.FileMode
}

// loadCA reads the CA in a directory. It returns nil if the directory has no CA.
func loadCA(dir string) (*tls.Certificate, error) {
	certFile, keyFile := filepath.Join(dir, caName+".crt"), filepath.Join(dir, caName+".key")
	cert, certErr := textfile.Read(certFile)
	key, keyErr := textfile.Read(keyFile)
	switch {
	case errors.Is(certErr, fs.ErrNotExist) && errors.Is(keyErr, fs.ErrNotExist):
		return nil, nil
	case certErr != nil || keyErr != nil:
		return nil, fmt.Errorf("the CA needs both its certificate and its key: %w", errors.Join(certErr, keyErr))
	}
	return parseCA(certFile, cert, keyFile, key)
}
