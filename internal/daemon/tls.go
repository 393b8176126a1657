package daemon

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"peerlab.example/peerlab/internal/lib/textfile"
)

// certificates are the TLS configurations in use. They are immutable.
type certificates struct {
	server *tls.Config // nil without a certificate
	client *tls.Config // nil without a certificate and a CA
	ca     []byte      // PEM
}

// noCertificates is the same value at each call, because clientTransport compares pointers.
var noCertificates = &certificates{}

func (s *Security) certificates() *certificates {
	if s == nil || s.current == nil {
		return noCertificates
	}
	return s.current.certificates.Load()
}

func (s *Security) reloadCertificates(log zerolog.Logger) error {
	if s.certificates().client == nil {
		return nil
	}
	certs, err := readCertificates(s.cfg)
	if err != nil {
		return fmt.Errorf("cannot reload the certificates; the old ones stay in use: %w", err)
	}
	s.current.certificates.Store(certs)
	log.Info().Msg("certificates reloaded")
	return nil
}

// readCertificates reads the files that c names, and builds the TLS configurations. The daemon's
// certificate comes from CertFile or, without that, is signed on the spot with the key of the CA.
// With neither, the daemon cannot serve TLS. With a CA, servers require certificates of clients.
func readCertificates(c SecurityConfig) (*certificates, error) {
	if (c.CertFile == "") != (c.KeyFile == "") {
		return nil, Blame(errors.New("a TLS certificate needs its key, and a key its certificate: give both or neither"), SettingCert)
	}
	var certPEM, keyPEM []byte
	for _, f := range []struct {
		what Setting
		path string
		to   *[]byte
	}{
		{SettingCA, c.CAFile, &c.CA}, {SettingCert, c.CertFile, &certPEM},
		{SettingKey, c.KeyFile, &keyPEM}, {SettingCAKey, c.CAKeyFile, &c.CAKey},
	} {
		if f.path == "" {
			continue
		}
		var err error
		if *f.to, err = textfile.Read(f.path); err != nil {
			return nil, Blame(fmt.Errorf("%s: %w", f.what, err), f.what)
		}
		if block, _ := pem.Decode(*f.to); block == nil {
			const text = "%s %s: there is no PEM certificate or key in this file; it needs a line that starts with -----BEGIN"
			return nil, Blame(fmt.Errorf(text, f.what, f.path), f.what)
		}
	}
	var pool *x509.CertPool // nil without a CA file: then TLS trusts the CAs of the system
	if c.CA != nil {
		pool = x509.NewCertPool()
		if !pool.AppendCertsFromPEM(c.CA) {
			return nil, Blame(fmt.Errorf("%s %s: there is no PEM certificate in this file", SettingCA, c.CAFile), SettingCA)
		}
	}
	out := &certificates{ca: c.CA}
	if pool != nil || certPEM != nil {
		out.client = &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: pool}
	}
	var cert *tls.Certificate
	var err error
	switch {
	case certPEM != nil:
		cert, err = parsePair(SettingCert.with(c.CertFile), certPEM, SettingKey.with(c.KeyFile), keyPEM)
		err = Blame(err, SettingCert, SettingKey)
	case c.CAKey == nil:
		return out, nil
	case c.CA == nil:
		err = Blame(fmt.Errorf("%s %s: this needs the %s as well", SettingCAKey, c.CAKeyFile, SettingCA), SettingCAKey, SettingCA)
	default:
		var ca *tls.Certificate
		if ca, err = parseCA(SettingCA.with(c.CAFile), c.CA, SettingCAKey.with(c.CAKeyFile), c.CAKey); err != nil {
			return nil, Blame(err, SettingCA, SettingCAKey)
		}
		cert, err = sign(ca, "peerlab", hostsOf(c.Hosts), selfIssuedDays)
	}
	if err != nil {
		return nil, err
	}
	out.server = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*cert}}
	if pool != nil {
		out.server.ClientCAs, out.server.ClientAuth = pool, tls.RequireAndVerifyClientCert
		out.client.Certificates = out.server.Certificates
	}
	return out, nil
}

// selfIssuedDays is the validity of the certificate that a daemon makes for itself when it starts.
const selfIssuedDays = 365

// hostsOf returns the hosts for the certificate of this daemon. It replaces a wildcard such as
// 0.0.0.0 with all addresses of the machine.
func hostsOf(hosts []string) []string {
	var out []string
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
			addrs, _ := net.InterfaceAddrs() // none if the system does not know them
			for _, a := range addrs {
				if n, ok := a.(*net.IPNet); ok {
					out = append(out, n.IP.String())
				}
			}
		} else if host != "" {
			out = append(out, host)
		}
	}
	return out
}

// ServesTLS reports whether servers with this security encrypt.
func (s *Security) ServesTLS() bool { return s.certificates().server != nil }

// ClientTLS returns the current TLS configuration for clients; nil means no encryption.
func (s *Security) ClientTLS() *tls.Config { return s.certificates().client.Clone() }

func (s *Security) serverCredentials() credentials.TransportCredentials {
	if !s.ServesTLS() {
		return insecure.NewCredentials()
	}
	return localExemptCreds{currentTLS{credentials.NewTLS(nil), s}}
}

func (s *Security) clientCredentials() credentials.TransportCredentials {
	if s.certificates().client == nil {
		return insecure.NewCredentials()
	}
	return currentTLS{credentials.NewTLS(nil), s}
}

// currentTLS are credentials for gRPC that take the current certificates for each handshake.
type currentTLS struct {
	credentials.TransportCredentials // only describes the protocol
	security                         *Security
}

func (c currentTLS) ClientHandshake(ctx context.Context, host string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(c.security.certificates().client).ClientHandshake(ctx, host, conn)
}

func (c currentTLS) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(c.security.certificates().server).ServerHandshake(conn)
}

func (c currentTLS) Clone() credentials.TransportCredentials { return c }

// httpsConfig returns a configuration for HTTP servers that takes the current certificates for each
// handshake.
func (s *Security) httpsConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		cfg := s.certificates().server.Clone()
		cfg.NextProtos = []string{"h2", "http/1.1"}
		return cfg, nil
	}}
}
