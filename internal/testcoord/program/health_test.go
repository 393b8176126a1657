package program

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// listener is a machine whose ports are open when isOpen says so. Its commands take 5s.
type listener struct {
	*machine
	isOpen func(port string) bool
}

func newListener(isOpen func(port string) bool) listener {
	return listener{&machine{run: func(p *process, _ crew.Command) string { return p.work(5 * time.Second) }}, isOpen}
}

func (l listener) Dial(_ context.Context, addr string) (net.Conn, error) {
	if !l.isOpen(strings.TrimPrefix(addr, l.Addresses().Host+":")) {
		return nil, io.ErrClosedPipe
	}
	c, _ := net.Pipe()
	return c, nil
}

// container returns the program of the peer "db", in a suite with "ready within 1m when up".
func container(image Image, own Spec) *baseProgram {
	return &baseProgram{
		spec: &Spec{Kind: Server, Image: "app", UpWithin: time.Minute, Parts: []Part{part("db", own)}},
		run:  &Run{Peers: []string{"db"}, Simulated: true, Images: map[string]Image{"app": image}},
	}
}

func TestWhenAContainerIsReady(t *testing.T) {
	t.Parallel()
	web := Image{Expose: []string{"80/tcp", "443/tcp"}}
	checked := Image{Expose: web.Expose, Health: line("check"), HealthTiming: HealthTiming{Interval: 10 * time.Second}}
	for name, tt := range map[string]struct {
		image Image
		own   Spec
		want  string
	}{
		"one port of two": {web, Spec{}, "3s <nil>"},
		"another port":    {web, Spec{Expose: []string{"81"}}, "1m0s db accepts no connection on port 81 (loopback does not"},
		"expose none":     {web, Spec{Expose: []string{"none"}}, "30s <nil>"},
		"no port":         {Image{}, Spec{}, "30s <nil>"},
		"health check":    {checked, Spec{}, "15s <nil>"},
		"disabled":        {checked, Spec{NoHealthCheck: true}, "3s <nil>"},
		"start period":    {checked, Spec{Health: HealthTiming{StartPeriod: time.Minute}}, "10s <nil>"},
		"slow probe":      {checked, Spec{Health: HealthTiming{Timeout: time.Second}}, "33s ready check: the health check exceeded"},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, began := container(tt.image, tt.own), time.Now()
			m := newListener(func(port string) bool { return port == "80" && time.Since(began) >= 3*time.Second })
			ctx, stop := context.WithTimeout(t.Context(), p.Within())
			defer stop()
			err := p.Ready(ctx, "db", m)
			if got := fmt.Sprint(time.Since(began), err); !strings.HasPrefix(got, tt.want) {
				t.Errorf("%s: got %q, want %q", name, got, tt.want)
			}
		})
	}
}

func TestOpenPortsMustBeOpenAtTheEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, ctx := container(Image{Expose: []string{"80-82"}}, Spec{}), t.Context()
		both := newListener(func(port string) bool { return port != "82" })
		p.NotePorts(ctx, "db", both)
		one := newListener(func(port string) bool { return port == "80" })
		if err := cmp.Or(p.Ready(ctx, "db", one), p.StaysReady(ctx, "db", both, time.Minute)); err != nil {
			t.Error(err)
		}
		if err := p.StaysReady(ctx, "db", one, time.Minute); !strings.HasSuffix(fmt.Sprint(err), "on port 81") {
			t.Errorf("got %v, want a failure for port 81", err)
		}
	})
}

func TestTCPPorts(t *testing.T) {
	t.Parallel()
	got, want := TCPPorts("443", "53/udp", "80-81/tcp", "80", "0", "65536", "9-8"), []int{80, 81, 443}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
