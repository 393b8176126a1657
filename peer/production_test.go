package peer_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/peer"
)

// startAsDocumented has the code that opens docs/production.md.
func startAsDocumented(ctx context.Context, host, ip string, myApp app.App) (*peer.Peer, error) {
	p, err := peer.Start(ctx, peer.Config{
		Name: host, Group: "orders.live", Profile: "lan",
		Bootstrap: "dns:orders.example:7946", // lists the IP address of each instance
		Gossip:    net.JoinHostPort(ip, "7946"),
		Listen:    net.JoinHostPort(ip, "7800"),
		TokenFile: "token", TLSCA: "ca.crt", TLSCert: "peer.crt", TLSKey: "peer.key",
	}, myApp)
	return p, err
}

// TestDocumentedCode checks that the manual and the package comment show the code that is tested.
func TestDocumentedCode(t *testing.T) {
	code := func(file string) string {
		_, call, _ := strings.Cut(testfile.Read(t, file), "peer.Start(")
		call, _, _ = strings.Cut(call, "myApp)")
		return strings.Join(strings.Fields(strings.ReplaceAll(call, "//", "")), " ")
	}
	for _, file := range []string{"../docs/production.md", "peer.go"} {
		if got, want := code(file), code("production_test.go"); got != want {
			t.Errorf("%s shows\n%s\nwant\n%s", file, got, want)
		}
	}
}

// TestDocumentedCodeFormsGroup runs two instances. Their ports are fixed, so their addresses are random.
func TestDocumentedCodeFormsGroup(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems have only one loopback address")
	}
	subnet := fmt.Sprintf("127.%d.%d.", 1+rand.IntN(254), rand.IntN(256))
	ips := []string{subnet + "1", subnet + "2"}
	z, r := newZone(t)
	z.set("orders.example.", "orders.example. 1 A "+ips[0], "orders.example. 1 A "+ips[1])
	system := net.DefaultResolver
	net.DefaultResolver = r
	t.Cleanup(func() { net.DefaultResolver = system })
	t.Chdir(t.TempDir())
	if _, err := daemon.MakeCerts(daemon.CertsConfig{Dir: ".", Names: []string{"peer"}, Hosts: ips, Days: 1}); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, "token", "sixteen bytes or more")
	var all []member
	var m *mailbox
	for i, ip := range ips {
		m = &mailbox{watcher: newWatcher()}
		p, err := startAsDocumented(t.Context(), fmt.Sprint("orders-", i), ip, m)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = p.Close() })
		all = append(all, member{p, m.watcher})
	}
	for _, p := range all {
		p.sees(t, 2)
		if code, text := p.get("/readyz"); code != 200 {
			t.Errorf("/readyz: got %d %q, want 200", code, text)
		}
	}
	if err := m.peer.Send(t.Context(), all[0].Members()[0], []byte("hello")); err != nil {
		t.Error(err)
	}
}

func (m member) get(path string) (int, string) {
	w := httptest.NewRecorder()
	m.Handler().ServeHTTP(w, httptest.NewRequest("GET", path, nil))
	return w.Code, w.Body.String()
}

// TestHealthyButNotReady starts a peer whose seed belongs to another group.
func TestHealthyButNotReady(t *testing.T) {
	seed := start(t, peer.Config{Name: "a", Group: "live"}).Members()[0].Addr
	b := start(t, peer.Config{Name: "b", Group: "trial", Bootstrap: "dns:" + seed})
	if code, text := b.get("/healthz"); code != 200 {
		t.Errorf("/healthz: got %d %q, want 200", code, text)
	}
	if code, text := b.get("/readyz"); code != 503 || !strings.Contains(text, seed) {
		t.Errorf("/readyz: got %d %q, want 503 and the address of the seed", code, text)
	}
}
