package peer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/peer"
)

// TestApart starts three peers at the same time, each of which finds only the next one. They must
// become one group.
func TestApart(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems have only one loopback address")
	}
	z, r := newZone(t)
	port := freePort(t)
	peers := make([]member, 3)
	var starting sync.WaitGroup
	for i := range peers {
		z.set(fmt.Sprintf("n%d.test.", i), fmt.Sprintf("n%d.test. 1 A 127.0.0.%d", i, (i+1)%3+1))
		own := fmt.Sprintf("127.0.0.%d:", i+1)
		starting.Go(func() {
			peers[i] = start(t, peer.Config{
				Name: fmt.Sprint("n", i), Bootstrap: fmt.Sprintf("dns:n%d.test:%s", i, port), Resolver: r, Listen: own + "0", Gossip: own + port,
			})
		})
	}
	starting.Wait()
	for _, p := range peers {
		p.sees(t, 3)
	}
}

// TestRecordsAppear starts peers before DNS lists them. Then it replaces one at a new address.
func TestRecordsAppear(t *testing.T) {
	z, r := newZone(t)
	ports := []string{freePort(t), freePort(t), freePort(t)}
	publish := func(ports ...string) {
		var records []string
		for _, p := range ports {
			records = append(records, "_gossip._tcp.shop.test. 1 SRV 0 0 "+p+" host.shop.test.")
		}
		z.set("_gossip._tcp.shop.test.", records...)
	}
	open := func(name, port string) member {
		return start(t, peer.Config{Name: name, Bootstrap: "dns:_gossip._tcp.shop.test", Resolver: r, Gossip: "127.0.0.1:" + port})
	}
	a, b := open("a", ports[0]), open("b", ports[1])
	a.sees(t, 1)
	z.set("host.shop.test.", "host.shop.test. 1 A 127.0.0.1")
	publish(ports[:2]...)
	a.sees(t, 2)
	b.sees(t, 2)
	if err := b.Close(); err != nil {
		t.Error(err)
	}
	b = open("b", ports[2])
	b.sees(t, 2)
	a.sees(t, 2)
}

// TestErrors checks that the errors of wrong configurations name fields of Config, and that nothing is
// left behind.
func TestErrors(t *testing.T) {
	need.Unix(t, "error messages")
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	for want, c := range map[string]peer.Config{
		"Config.Name":                             {},
		`Config.Name "a b"`:                       {Name: "a b"},
		`Config.Profile "moon"`:                   {Name: "a", Profile: "moon"},
		"Config.Bootstrap":                        {Name: "a", Bootstrap: "nowhere"},
		"host and the gossip port of its members": {Name: "a", Bootstrap: "dns:shop"},
		"without further addresses":               {Name: "a", Bootstrap: "dns:shop:7946,127.0.0.1:7700"},
		"address already in use":                  {Name: "a", Listen: taken.Addr().String()},
		"Config.TLSCert":                          {Name: "a", Listen: "0.0.0.0:0"},
		"Config.TLSCert needs its key":            {Name: "a", TLSCert: "cert.pem"},
		"Config.Bootstrap 127.0.0.1:1":            {Name: "a", Bootstrap: "127.0.0.1:1", BootstrapTimeout: time.Millisecond},
		"Config.TokenFile: ":                      {Name: "a", TokenFile: "missing"},
		"my TLS key file":                         {Name: "a", TLSCA: "my TLS key file"}, // a path stays as it is
		"no such file":                            {Name: "a", TokenFile: "missing"},
		"Config.Advertise: no IP address":         {Name: "a", Advertise: "no..name"}, // fails without a DNS query
	} {
		p, err := peer.Start(t.Context(), c)
		if err == nil {
			_ = p.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "--") {
			t.Errorf("%+v: got error %v, want one with %q and without flags", c, err, want)
		}
	}
}

func TestErrorsOfAnApplicationKeepTheirText(t *testing.T) {
	own := errors.New(`invalid bucket name "Logs"; set --data-dir`)
	fail := func(context.Context, app.Peer) (*struct{}, error) { return nil, own }
	_, err := peer.Start(t.Context(), peer.Config{Name: "a"}, app.New("store", fail)())
	if want := "peer a: store start: " + own.Error(); !errors.Is(err, own) || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
	twice := app.Func("store put", "write --dry-run", func() {})
	_, err = peer.Start(t.Context(), peer.Config{Name: "a"}, app.New("store", fail, twice, twice)())
	if err == nil || !strings.Contains(err.Error(), "write --dry-run") {
		t.Errorf("got %v, want an error that quotes the command", err)
	}
}

// TestTwoNames checks a second peer with a name that an older member has.
func TestTwoNames(t *testing.T) {
	port := freePort(t)
	z, r := newZone(t)
	z.set("all.test.", "all.test. 1 A 127.0.0.1")
	first := start(t, peer.Config{Name: "a", Gossip: "localhost:" + port})
	p, err := peer.Start(t.Context(), peer.Config{Name: "a", Bootstrap: "dns:all.test:" + port, Resolver: r})
	if err == nil {
		_ = p.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "Config.Name") {
		t.Errorf("got error %v, want one that names the field", err)
	}
	first.sees(t, 1)
}

func TestHandlerAndLog(t *testing.T) {
	var log bytes.Buffer
	p, err := peer.Start(t.Context(), peer.Config{Name: "a", Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))})
	if err != nil {
		t.Fatal(err)
	}
	get := func(path string) (int, string) {
		w := httptest.NewRecorder()
		p.Handler().ServeHTTP(w, httptest.NewRequest("GET", path, nil))
		return w.Code, w.Body.String()
	}
	if code, text := get("/healthz"); code != 200 || text != "ok: 1 members\n" {
		t.Errorf("/healthz: got %d %q", code, text)
	}
	if code, text := get("/readyz"); code != 200 {
		t.Errorf("/readyz without seeds: got %d %q, want 200", code, text)
	}
	if _, text := get("/metrics"); !strings.Contains(text, `peerlab_members{node="a",group="default",state="alive"} 1`) {
		t.Errorf("/metrics has no number of live members:\n%s", text)
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	if err := p.Close(); err != nil {
		t.Error("the second Close:", err)
	}
	for _, path := range []string{"/healthz", "/readyz"} {
		if code, text := get(path); code != 503 {
			t.Errorf("%s after Close: got %d %q, want 503", path, code, text)
		}
	}
	if !strings.Contains(log.String(), "level=DEBUG") {
		t.Errorf("the log has no line of this peer: %s", &log)
	}
}

func TestWithoutMembership(t *testing.T) {
	p := start(t, peer.Config{Name: "a", Profile: "none"})
	if got := p.Members(); len(got) != 1 || got[0].ID != "a@"+p.Addr() {
		t.Errorf("got the members %+v, want only this peer, with its address as its ID", got)
	}
	if code, text := p.get("/readyz"); code != 200 || text != "ok\n" {
		t.Errorf("/readyz: got %d %q, want no number of members", code, text)
	}
}

// envReader reads a variable when it starts.
type envReader struct{ got string }

func (*envReader) Name() string               { return "reader" }
func (*envReader) Commands() []app.Spec       { return nil }
func (*envReader) Stop(context.Context) error { return nil }

func (r *envReader) Start(_ context.Context, p app.Peer) error {
	r.got = app.Getenv(p, "READS")
	return nil
}

func TestGetenv(t *testing.T) {
	t.Setenv("READS", "local")
	var reader envReader
	p, err := peer.Start(t.Context(), peer.Config{Name: "a", Listen: "127.0.0.1:0", Gossip: "127.0.0.1:0"}, &reader)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Close(); err != nil || reader.got != "local" {
		t.Errorf("got %q and %v, want local", reader.got, err)
	}
}

// TestCancelled checks that a start ends with its context, and leaves nothing behind.
func TestCancelled(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if p, err := peer.Start(ctx, peer.Config{Name: "a", Bootstrap: "127.0.0.1:1"}); err == nil {
		_ = p.Close()
		t.Error("got no error after the end of the context")
	}
}
