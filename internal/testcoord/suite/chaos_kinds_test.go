package suite

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/chaos"
)

// parseServers parses a suite for two servers, with a runner that can inject every kind of fault.
func parseServers(lines string) (*Suite, error) {
	all := Runner{Name: "all", Virtual: true, Can: append(slices.Clone(local), CanOwnPorts)}
	for _, k := range nameableKinds() {
		all.Can = append(all.Can, abilitiesFor(k)...)
	}
	src := "peers a b\nprogram go\nready go version\n" + lines
	return Parse("x.lab", []byte(src), Options{Table: table(), Runners: []Runner{all}, Runner: all.Name})
}

func TestKindsOfFaultSets(t *testing.T) {
	t.Parallel()
	const onlyCloud = "hangup move clock dns fragment truncate handshake"
	for _, c := range []struct{ lines, has, lacks string }{
		{"lab chaos", "kill stall", onlyCloud},
		{"lab chaos cloud", "kill stall " + onlyCloud, "disk bandwidth"},
		{"lab chaos cloud,disk !clock !dns", "disk move", "clock dns"},
		{"lab chaos !kill", "stop", "kill clock"},
		{"lab chaos cloud,!kill,!stop", "freeze", "move"},
		{"env ALL = $PEERS\nlab chaos cloud", "clock", "move"},
		{"env ALL = $PEERS\nlab chaos cloud,move", "move", ""},
	} {
		s, err := parseServers(c.lines + " for 5s")
		if err != nil {
			t.Fatal(err)
		}
		got := kindNames(s.Chaos[0].Action.(*Chaos).Kinds)
		if slices.Contains(got, "move") != slices.Contains(s.Needs, CanMove) {
			t.Errorf("%q has %v, but needs %q", c.lines, got, s.Needs)
		}
		for _, kind := range strings.Fields(c.has + " " + c.lacks) {
			if slices.Contains(got, kind) != strings.Contains(c.has, kind) {
				t.Errorf("%q has %v, want %q but not %q", c.lines, got, c.has, c.lacks)
			}
		}
	}
}

func TestMistakesInLeavingOutKinds(t *testing.T) {
	t.Parallel()
	for kinds, want := range map[string]string{
		"cloud !clok":   `unknown chaos kind "clok"`,
		"cloud !usual":  `unknown chaos kind "usual"`,
		"cloud ! clock": `missing kind directly after "!"`,
		"usual !clock":  `"!clock" has no effect`,
		"kill !kill":    `names "kill", but a "!" rules that kind out`,
		"outage !kill":  `names "outage", but a "!" rules that kind out`,

		"!" + strings.Join(kindNames(chaos.Usual), " !"): "no kind of fault is left",
	} {
		if _, err := parseServers("lab chaos " + kinds + " for 5s"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", kinds, err, want)
		}
	}
}
