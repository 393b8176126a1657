package crew

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Diagnoser is a Machine that can look into its processes, without any effect on them.
type Diagnoser interface {
	Diagnose() Diagnosis
}

// Diagnosis has facts about the processes of a machine.
type Diagnosis struct {
	// Signals has the oldest first.
	Signals []FatalSignal
	// Waits has a line for each running program of the peer, with the calls in which its threads wait.
	Waits []string
	// ListenAddrs are the addresses at which the machine accepts TCP connections.
	ListenAddrs []netip.AddrPort
	// StaleAddr is an address that a peer has left, and that the machine dialed StaleAgo ago. It is
	// empty if the machine has dialed that peer's new address since.
	StaleAddr string
	StaleAgo  time.Duration
}

// FatalSignal describes the death of a process.
type FatalSignal struct {
	Text string
	Ago  time.Duration
}

// diagnosisShown limits the lines of a failure about signals, and those about waits.
const diagnosisShown = 4

func (c *Crew) diagnose(name string) Diagnosis {
	if p := c.peer(name); p != nil {
		if m, can := p.machine.(Diagnoser); can {
			return m.Diagnose()
		}
	}
	return Diagnosis{}
}

// Waits returns the details for a timeout at some peers: the calls in which their threads wait now.
func (c *Crew) Waits(peers ...string) (lines []string) {
	for _, name := range peers {
		for _, text := range c.diagnose(name).Waits {
			lines = append(lines, name+": "+text)
		}
	}
	return phrase.Each(phrase.FirstLines(lines, diagnosisShown), func(line string) string { return record.WaitsLabel + line })
}

// listenDetails says where a peer listens, because its "ready" line may use another address. It
// returns nil if no listener is known.
func (c *Crew) listenDetails(name string) []string {
	const most = 8
	addrs := phrase.Each(c.diagnose(name).ListenAddrs, netip.AddrPort.String)
	if len(addrs) == 0 {
		return nil
	}
	return []string{name + " listens on " + phrase.JoinFirst(addrs, most, ", ")}
}

// signalsBefore describes the fatal signals at some peers up to a moment. No peers means all.
func (c *Crew) signalsBefore(moment time.Duration, peers []string) (lines []string) {
	if len(peers) == 0 {
		peers = c.Names()
	}
	for _, name := range peers {
		for _, s := range slices.Backward(c.diagnose(name).Signals) {
			if at := c.Now() - s.Ago; at <= moment {
				lines = append(lines, fmt.Sprintf("%s at %s: %s", name, record.Seconds(at), s.Text))
			}
		}
	}
	return phrase.FirstLines(lines, diagnosisShown)
}
