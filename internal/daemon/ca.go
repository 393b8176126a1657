package daemon

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

const (
	// caLife is how long a CA is valid. Its certificates never expire later than the CA.
	caLife = 10 * 365 * 24 * time.Hour
	// clockSkew is how far the clocks of other machines may be behind.
	clockSkew = 5 * time.Minute
)

// NewCA makes a CA for a temporary lab, as PEM. Nodes that get it make their own certificates.
func NewCA() (cert, key []byte, err error) {
	ca, err := newCA()
	if err != nil {
		return nil, nil, err
	}
	return encode(ca)
}

func newCA() (*tls.Certificate, error) {
	return newCert(&x509.Certificate{
		Subject:  pkix.Name{CommonName: "peerlab development CA"},
		NotAfter: time.Now().Add(caLife),
		IsCA:     true, BasicConstraintsValid: true, MaxPathLenZero: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, nil)
}

// newCert makes a key and a certificate for it. The CA signs the certificate; if ca is nil, it is
// self-signed.
func newCert(template *x509.Certificate, ca *tls.Certificate) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template.NotBefore = time.Now().Add(-clockSkew)
	issuer, signer := template, crypto.PrivateKey(key)
	if ca != nil {
		issuer, signer = ca.Leaf, ca.PrivateKey
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, &key.PublicKey, signer)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// sign makes a certificate for loopback and hosts, signed by the CA.
func sign(ca *tls.Certificate, name string, hosts []string, days int) (*tls.Certificate, error) {
	t := &x509.Certificate{
		Subject:     pkix.Name{CommonName: name},
		NotAfter:    time.Now().AddDate(0, 0, days),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if t.NotAfter.After(ca.Leaf.NotAfter) {
		t.NotAfter = ca.Leaf.NotAfter
	}
	for _, host := range append([]string{"127.0.0.1", "::1", "localhost"}, hosts...) {
		ip := net.ParseIP(host)
		switch {
		case ip != nil && !slices.ContainsFunc(t.IPAddresses, ip.Equal):
			t.IPAddresses = append(t.IPAddresses, ip)
		case ip == nil && !slices.Contains(t.DNSNames, host):
			t.DNSNames = append(t.DNSNames, strings.TrimSuffix(host, ".")) // clients compare names without the dot
		}
	}
	return newCert(t, ca)
}

// parseCA reads a CA from its certificate and key. certFrom and keyFrom name their files in errors.
func parseCA(certFrom string, cert []byte, keyFrom string, key []byte) (*tls.Certificate, error) {
	ca, err := parsePair(certFrom, cert, keyFrom, key)
	if err == nil && !ca.Leaf.IsCA {
		return nil, fmt.Errorf("%s is not the certificate of a CA", certFrom)
	}
	return ca, err
}

// parsePair reads a certificate that is valid now, and its key.
func parsePair(certFrom string, cert []byte, keyFrom string, key []byte) (*tls.Certificate, error) {
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("%s is not the key of %s: %w", keyFrom, certFrom, err)
	}
	if now, leaf := time.Now(), pair.Leaf; now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return nil, fmt.Errorf("%s is valid from %s to %s, but not now", certFrom,
			leaf.NotBefore.Format(time.DateTime), leaf.NotAfter.Format(time.DateTime))
	}
	return &pair, nil
}

// encode returns the PEM of a certificate and its key.
func encode(c *tls.Certificate) (cert, key []byte, err error) {
	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	cert = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})
	return cert, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}
