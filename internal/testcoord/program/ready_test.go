package program

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/url"
	"strings"
	"testing"
)

func TestAdviceForAnUntrustedCertificate(t *testing.T) {
	t.Parallel()
	p := Probe{Action: Action{Line: Line{"GET", "https://localhost/up"}}}
	untrusted := &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}
	for cause, want := range map[error]string{untrusted: "ready curl --fail --insecure https://localhost/up", io.EOF: "EOF"} {
		if got := p.failure(&url.Error{Err: cause}); !strings.HasSuffix(got.Error(), want) {
			t.Errorf("got %v, want it to end with %q", got, want)
		}
	}
}
