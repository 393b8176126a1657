package wasi

import (
	"bytes"
	"context"
	"net/netip"
	"os"
	"sync"
	"testing"

	"github.com/tetratelabs/wazero"

	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testkit/need"
)

// The tests of package machine cover the host functions. These tests use the same program.
const guestDir = "../machine/testdata/guest"

var alice, bob, carol = netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("10.0.0.3")

func newRuntime(t *testing.T) wazero.Runtime {
	t.Helper()
	_, _ = os.ReadDir(guestDir) // so go test knows that it depends on these files
	r, err := NewRuntime(context.Background(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

var compiledGuest struct {
	sync.Once
	program *Program
	err     error
}

func testProgram(t *testing.T) *Program {
	t.Helper()
	need.Builds(t)
	c := &compiledGuest
	c.Do(func() {
		var module []byte
		if module, c.err = guest.BuildNear(t.Context(), guestDir); c.err == nil {
			c.program, c.err = Compile(t.Context(), newRuntime(t), module)
		}
	})
	if c.err != nil {
		t.Fatal(c.err)
	}
	return c.program
}

// lab is a world whose machines write to one buffer.
type lab struct {
	*machine.World
	out       bytes.Buffer
	instances map[*machine.Process]*instance // also those of forks
}

func newLab(t *testing.T) *lab {
	l := &lab{World: machine.NewWorld(context.Background(), 1), instances: map[*machine.Process]*instance{}}
	l.Wrote = func(_ *machine.World, _ *machine.Process, b []byte, _ bool) { l.out.Write(b) }
	for name, ip := range map[string]netip.Addr{"alice": alice, "bob": bob, "carol": carol} {
		l.Add(machine.Config{Name: name, IP: ip})
	}
	t.Cleanup(l.Close)
	return l
}

func (l *lab) start(p *Program, ip netip.Addr, args ...string) *machine.Process {
	m := l.Machine(ip)
	return m.Start(spy{lab: l, next: p.Instance}, machine.Command{Args: append([]string{m.Name}, args...)})
}

// spy is a program and an instance. It fills lab.instances.
type spy struct {
	*instance
	lab  *lab
	next func(*machine.Process) machine.Instance
}

func (s spy) Fork(of *machine.Process) machine.Instance { return s.Instance(of) }

func (s spy) Instance(of *machine.Process) machine.Instance {
	p := s.next(of).(*instance)
	s.lab.instances[of] = p
	return spy{p, s.lab, p.Fork}
}
