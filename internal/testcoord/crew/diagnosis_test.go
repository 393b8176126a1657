package crew

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
)

type listeningMachine struct{ Bare }

func (listeningMachine) Diagnose() Diagnosis {
	return Diagnosis{ListenAddrs: []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:3000")}}
}

func TestNotReadySaysWhereThePeerListens(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		names := []string{"api"}
		c := New(names, Options{
			Book: record.New(record.Run{Peers: names}), Machine: func(string) Machine { return listeningMachine{} },
			Program: &reconnecting{mortal: mortal{lives: []time.Duration{time.Hour}}, back: time.Now().Add(time.Hour)},
		})
		defer c.Close()
		const want = "api listens on 127.0.0.1:3000"
		got, ok := errors.AsType[*record.Verdict](c.Start(t.Context(), names))
		if !ok || !slices.Contains(got.Details, want) {
			t.Errorf("got %#v, want the detail %q", got, want)
		}
	})
}
