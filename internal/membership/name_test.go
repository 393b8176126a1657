package membership

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
)

func TestRestartWithSameName(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol")
		p[2].kill()
		again := l.start("carol")
		start := time.Now()
		again.join(p[0])
		if err := again.SetMeta(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		for _, x := range append(p[:2:2], again) {
			l.eventually(3*time.Second, func() error {
				for _, m := range x.Members() {
					if m.Name == "carol" && m.ID != again.id {
						return fmt.Errorf("%s lists the old carol: %+v", x.Self().Name, m)
					}
				}
				return x.sees(app.Alive, "alice", "bob", "carol")
			})
		}
		t.Logf("all nodes list the new carol after %s", time.Since(start))
		<-time.After(2 * time.Minute)
		for _, x := range p[:2] {
			if got := strings.TrimSuffix(x.events("carol"), " updated"); got != "joined lost joined" {
				t.Errorf("events about carol at %s: got %q, want joined lost joined", x.Self().Name, got)
			}
		}
	})
}

// TestRestartWithAddressInUse restarts a member while something listens at its old address: the new
// incarnation itself, or another member.
func TestRestartWithAddressInUse(t *testing.T) {
	t.Parallel()
	for _, what := range []string{"itself", "another"} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			inLab(t, "lan", func(t *testing.T, l *lab) {
				p := l.group("alice", "bob", "carol")
				old := p[2].Addr()
				p[2].kill()
				names := []string{"alice", "bob", "carol"}
				there := func(c *Config) { c.BindAddr = old }
				var again *peer
				if what == "itself" {
					again = l.startAt(p[2].ip, "carol", there)
				} else {
					dave := l.startAt(p[2].ip, "dave", there)
					dave.join(p[0])
					names = append(names, "dave")
					again = l.start("carol")
				}
				start := time.Now()
				again.join(p[0])
				if got := time.Since(start); got > 2*answerTimeout {
					t.Errorf("Join took %s, want at most 2*patience", got)
				}
				if err := again.SetMeta(t.Context(), nil); err != nil {
					t.Fatal(err)
				}
				for _, x := range append(p[:2:2], again) {
					l.eventually(10*time.Second, func() error {
						for _, m := range x.Members() {
							if m.ID == p[2].id {
								return fmt.Errorf("%s lists the old carol: %+v", x.cfg.Name, m)
							}
						}
						return x.sees(app.Alive, names...)
					})
				}
			})
		})
	}
}

func TestNameTaken(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol")
		second := l.start("carol")
		_, err := second.Join(t.Context(), []string{p[0].Addr()})
		want := fmt.Sprintf("name %q is taken by a live member at %s", "carol", p[2].Addr())
		if !errors.Is(err, ErrNameTaken) || err.Error() != want {
			t.Fatalf("got %v, want %s", err, want)
		}
		if err := second.Leave(t.Context()); err != nil {
			t.Error(err)
		}
		_ = second.Close()
		<-time.After(2 * time.Minute)
		for i, x := range p {
			// Nobody reports the second carol. The first one does not report itself.
			if err := x.reported("carol", []string{"joined", "joined", ""}[i]); err != nil {
				t.Error(err)
			}
			if err := x.sees(app.Alive, "alice", "bob", "carol"); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestNameTakenAtTheSameMoment starts two peers with the same name at the same moment. The older
// one must keep the name, whether they meet in Join or later.
func TestNameTakenAtTheSameMoment(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		seed := l.start("seed")
		refused := make(chan string, 4)
		twin := func(which string) *peer {
			return l.start("twin", func(c *Config) {
				c.OnNameTaken = func(err error) {
					if !errors.Is(err, ErrNameTaken) {
						t.Error(err)
					}
					refused <- which
				}
			})
		}
		a := twin("a")
		<-time.After(time.Millisecond)
		b := twin("b")
		for which, x := range map[string]*peer{"a": a, "b": b} {
			go func() {
				if _, err := x.Join(t.Context(), []string{seed.Addr()}); errors.Is(err, ErrNameTaken) {
					refused <- which
				} else if err != nil {
					t.Error(err)
				}
			}()
		}
		select {
		case which := <-refused:
			if which != "b" {
				t.Errorf("%s was refused, want b, the younger", which)
			}
		case <-time.After(5 * time.Second):
			t.Error("nobody was refused")
		}
		<-time.After(time.Minute)
		if len(refused) > 0 {
			t.Errorf("%s was refused too", <-refused)
		}
	})
}

// TestNamesakesMeetAfterASplit starts two peers with the same name on two sides of a split. When it
// heals, the younger one must learn that the name is taken.
func TestNamesakesMeetAfterASplit(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob")
		// The twins get the next two addresses.
		l.net.Partition([]string{p[0].ip, "10.0.0.4"}, []string{p[1].ip, "10.0.0.5"})
		refused := make(chan string, 4)
		twin := func(which string, at *peer) *peer {
			x := l.start("twin", func(c *Config) { c.OnNameTaken = func(error) { refused <- which } })
			x.join(at)
			if err := x.SetMeta(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
			return x
		}
		twin("older", p[0])
		<-time.After(time.Minute)
		twin("younger", p[1])
		<-time.After(time.Minute)
		l.net.Heal()
		select {
		case which := <-refused:
			if which != "younger" {
				t.Errorf("OnNameTaken was called at the %s node, want the younger", which)
			}
		case <-time.After(20 * time.Second):
			t.Error("OnNameTaken was not called")
		}
		<-time.After(time.Minute)
		if len(refused) > 0 {
			t.Errorf("OnNameTaken was also called at the %s node", <-refused)
		}
	})
}
