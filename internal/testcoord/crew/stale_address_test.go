package crew

import (
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// dialingMachine has dialed 10.0.0.1 some time ago, and moves from there to 10.0.4.1.
type dialingMachine struct {
	Bare
	host string
	ago  time.Duration
}

func (m *dialingMachine) Addresses() Addresses { return Addresses{Host: m.host} }
func (m *dialingMachine) Diagnose() Diagnosis {
	return Diagnosis{StaleAddr: "10.0.0.1", StaleAgo: m.ago}
}

func (m *dialingMachine) Move(Address) error {
	m.host = "10.0.4.1"
	return nil
}

func TestFailureNamesTheMoveThatAPeerHasNotFollowed(t *testing.T) {
	t.Parallel()
	const hint = `web still connects to 10.0.0.1, the address before "move app to 10.0.4.1" at 2.000 s; leave it out`
	for name, tt := range map[string]struct {
		dialed, failed time.Duration
		want           string
	}{
		"after the faults":             {8 * time.Second, 9 * time.Second, hint},
		"dialed only during faults":    {3 * time.Second, 9 * time.Second, ""},
		"failed before the last fault": {8 * time.Second, 3 * time.Second, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			names := []string{"web", "app"}
			c := New(names, Options{
				Book: record.New(record.Run{Peers: names}), MoveHint: func() string { return "leave it out" },
				Program: &mortal{lives: []time.Duration{time.Hour, time.Hour}},
				Machine: func(string) Machine { return &dialingMachine{host: "10.0.0.1", ago: 10*time.Second - tt.dialed} },
			})
			defer c.Close()
			if err := c.Start(t.Context(), names[:1]); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2*time.Second - c.Now()) //nolint:forbidigo // virtual time
			if _, err := c.Relocate("app", ""); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
			c.mu.Lock()
			c.addInstantFault(c.peers["web"], "reset", "")
			c.mu.Unlock()
			time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
			if got := c.Facts(c.Record(), tt.failed, names[:1]).Hint; got != tt.want {
				t.Errorf("%s: got %q, want %q", name, got, tt.want)
			}
		})
	}
}
