package daemon

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/testfile"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

func TestMain(m *testing.M) {
	experimental.SetDefaultBufferPool(Buffers())
	goleak.VerifyTestMain(m)
}

func startServer(t *testing.T, s *Security) (*Server, *event.Log) {
	t.Helper()
	events := event.New("alice", 16)
	srv := NewServer(ServerConfig{
		Role: "peer", Name: "alice", Network: network.System(), Security: s, Events: events, Log: zerolog.Nop(),
	})
	if err := srv.Start(context.Background(), "127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := srv.Close(); err != nil {
			t.Error(err)
		}
	})
	return srv, events
}

func version(t *testing.T, addr string, s *Security) (*nodev1.VersionResponse, error) {
	t.Helper()
	conn, err := Dial(network.System(), s, addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	return nodev1.NewNodeServiceClient(conn).Version(ctx, &nodev1.VersionRequest{})
}

func TestServer(t *testing.T) {
	t.Parallel()
	srv, events := startServer(t, nil)
	srv.SetServing(true)
	v, err := version(t, srv.Addr(), nil)
	if err != nil || v.GetRole() != "peer" || v.GetName() != "alice" || v.GetGoVersion() == "" {
		t.Errorf("got version %v, error %v; want role peer, name alice and a Go version", v, err)
	}
	conn, err := Dial(network.System(), nil, srv.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	h, err := grpc_health_v1.NewHealthClient(conn).Check(context.Background(), &grpc_health_v1.HealthCheckRequest{})
	if err != nil || h.GetStatus() != grpc_health_v1.HealthCheckResponse_SERVING {
		t.Errorf("health is %v, error %v; want SERVING", h, err)
	}
	stream, err := eventv1.NewEventServiceClient(conn).WatchEvents(context.Background(), &eventv1.WatchEventsRequest{Kinds: []string{"shown"}})
	if err != nil {
		t.Fatal(err)
	}
	events.Emit(&eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{}}})
	events.Emit(&eventv1.Event{What: &eventv1.Event_Shown{Shown: &eventv1.Shown{Text: "hello"}}})
	got, err := stream.Recv()
	if err != nil || got.GetEvent().GetShown().GetText() != "hello" || got.GetEvent().GetSeq() != 2 {
		t.Errorf("got event %v, error %v; want the text \"hello\" with seq 2", got, err)
	}
	// Close must end the stream, which otherwise waits for more events.
	if err := srv.Close(); err != nil {
		t.Error(err)
	}
	if _, err := stream.Recv(); err == nil {
		t.Error("the stream is still open after Close")
	}
}

func TestTokenRequired(t *testing.T) {
	t.Parallel()
	secret := load(t, SecurityConfig{TokenFile: testfile.Temp(t, "token", "a secret of this lab\n")})
	other := load(t, SecurityConfig{TokenFile: testfile.Temp(t, "token", "another secret of 16\n")})
	srv, _ := startServer(t, secret)
	if _, err := version(t, srv.Addr(), secret); err != nil {
		t.Errorf("with the token: %v", err)
	}
	for name, s := range map[string]*Security{"without a token": nil, "with another token": other} {
		if _, err := version(t, srv.Addr(), s); status.Code(err) != codes.Unauthenticated {
			t.Errorf("%s: got %v, want Unauthenticated", name, err)
		}
	}
}

func TestMutualTLS(t *testing.T) {
	t.Parallel()
	cert, key := selfSigned(t)
	own := load(t, SecurityConfig{CertFile: cert, KeyFile: key, CAFile: cert})
	srv, _ := startServer(t, own)
	if _, err := version(t, srv.Addr(), own); err != nil {
		t.Errorf("with a certificate: %v", err)
	}
	without := load(t, SecurityConfig{CAFile: cert})
	if _, err := version(t, srv.Addr(), without); err == nil {
		t.Error("a client without certificate was served")
	}
	if _, err := version(t, srv.Addr(), nil); err == nil {
		t.Error("a client without TLS was served")
	}
}

func TestCheckBind(t *testing.T) {
	t.Parallel()
	cert, key := selfSigned(t)
	token := testfile.Temp(t, "token", "a secret of this lab")
	both := load(t, SecurityConfig{CertFile: cert, KeyFile: key, TokenFile: token})
	for _, tt := range []struct {
		name, addr string
		s          *Security
		ok         bool
	}{
		{"loopback", "127.0.0.1:0", nil, true},
		{"loopback v6", "[::1]:0", nil, true},
		{"localhost", "localhost:0", nil, true},
		{"all interfaces", "0.0.0.0:0", nil, false},
		{"no host", ":7700", nil, false},
		{"a host name", "example.org:1", nil, false},
		{"no port", "127.0.0.1", nil, false},
		{"token only", "0.0.0.0:0", load(t, SecurityConfig{TokenFile: token}), false},
		{"TLS only", "0.0.0.0:0", load(t, SecurityConfig{CertFile: cert, KeyFile: key}), false},
		{"TLS and token", "0.0.0.0:0", both, true},
		{"a port too large", "127.0.0.1:65536", nil, false},
		{"a named port", "127.0.0.1:http", nil, false},
		{"insecure", "0.0.0.0:0", load(t, SecurityConfig{Insecure: true}), true},
	} {
		if err := tt.s.CheckBind("--listen", tt.addr); (err == nil) != tt.ok {
			t.Errorf("%s: %s: got %v, want ok=%v", tt.name, tt.addr, err, tt.ok)
		}
	}
}

func TestLoadSecurityErrors(t *testing.T) {
	t.Parallel()
	cert, _ := selfSigned(t)
	for want, c := range map[string]SecurityConfig{
		"16 bytes":               {TokenFile: testfile.Temp(t, "token", "short")},
		"no such f":              {TokenFile: filepath.Join(t.TempDir(), "none")},
		"both or":                {CertFile: cert},
		"no PEM":                 {CAFile: testfile.Temp(t, "ca", "nothing")},
		"key: there is no PEM":   {CertFile: cert, KeyFile: testfile.Temp(t, "key", "nothing")},
		"starts with -----BEGIN": {CAFile: testfile.Temp(t, "indented", "  -----BEGIN CERTIFICATE-----\n  MII=\n  -----END CERTIFICATE-----\n")},
		"is 'ß'":                 {TokenFile: testfile.Temp(t, "token", "straße-straße-straße\n")},
		"is '\\x00":              {TokenFile: testfile.Temp(t, "token", "0123456789\x00abcdef\n")},
		"has 8":                  {TokenFile: testfile.Temp(t, "token", "a secret of this lab\nand more")},
		"UTF-16":                 {TokenFile: testfile.Temp(t, "token", "\xff\xfea\x00")},
	} {
		if _, err := LoadSecurity(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q in it", c, err, want)
		}
	}
}

// TestEditedSecurityFiles loads files with a byte order mark and Windows line endings, which some
// editors add.
func TestEditedSecurityFiles(t *testing.T) {
	t.Parallel()
	edited := func(path string) string {
		text := testfile.Read(t, path)
		return testfile.Temp(t, filepath.Base(path), "\ufeff"+strings.ReplaceAll(strings.TrimSpace(text), "\n", "\r\n"))
	}
	cert, key := selfSigned(t)
	got := load(t, SecurityConfig{
		CertFile: edited(cert), KeyFile: edited(key), CAFile: edited(cert),
		TokenFile: edited(testfile.Temp(t, "token", "a secret of this lab\n")),
	})
	if got.Token() != "a secret of this lab" || !got.ServesTLS() || got.ClientTLS() == nil {
		t.Errorf("got token %q, server %v, client %v; want the token from the file, and TLS for both", got.Token(), got.ServesTLS(), got.ClientTLS())
	}
}

func TestStartOnUsedPort(t *testing.T) {
	t.Parallel()
	first, _ := startServer(t, nil)
	second := NewServer(ServerConfig{Network: network.System(), Log: zerolog.Nop()})
	defer func() { _ = second.Close() }()
	if err := second.Start(context.Background(), first.Addr()); err == nil || !strings.Contains(err.Error(), first.Addr()) {
		t.Errorf("got %v, want the address in it", err)
	}
}

func TestLogs(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	l, err := NewLogs(&out, "json", "info", false, false)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "log")
	if err := l.ToFile(path); err != nil {
		t.Fatal(err)
	}
	log := l.Logger()
	log.Debug().Msg("not yet")
	if err := l.SetLevel("debug"); err != nil {
		t.Fatal(err)
	}
	log.Debug().Msg("now")
	if err := l.ToFile(""); err != nil {
		t.Fatal(err)
	}
	log.Info().Msg("not in the file")
	if got := out.String(); strings.Contains(got, "not yet") || !strings.Contains(got, `"message":"now"`) {
		t.Errorf("got output %s, want the line \"now\" but not \"not yet\"", got)
	}
	if got := testfile.Read(t, path); !strings.Contains(got, "now") || strings.Contains(got, "not in the file") {
		t.Errorf("got file %s, want the line \"now\" but not \"not in the file\"", got)
	}
	if got := l.Tail(1, ""); len(got) != 1 || !strings.Contains(got[0], "not in the file") {
		t.Errorf("got tail %q, want only the last line", got)
	}
	if l.Level() != "debug" || l.SetLevel("loud") == nil {
		t.Errorf("got level %q, want debug, and an error for the unknown level loud", l.Level())
	}
	if _, err := NewLogs(&out, "xml", "info", false, false); err == nil {
		t.Error("log format xml was accepted")
	}
}

func load(t *testing.T, c SecurityConfig) *Security {
	t.Helper()
	s, err := LoadSecurity(c)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// selfSigned makes a certificate for 127.0.0.1 that is its own CA.
func selfSigned(t *testing.T) (cert, key string) {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "peerlab test"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &k.PublicKey, k)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalECPrivateKey(k)
	if err != nil {
		t.Fatal(err)
	}
	encode := func(kind string, b []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}))
	}
	return testfile.Temp(t, "cert.pem", encode("CERTIFICATE", der)), testfile.Temp(t, "key.pem", encode("EC PRIVATE KEY", keyDER))
}
