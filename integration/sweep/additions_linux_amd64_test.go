package sweep

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/network"
)

// fault is a way to inject a kind of fault.
type fault struct {
	kind chaos.Kind
	// line follows "lab". An @ stands for the replica b, and then for the bystander x, which nobody needs.
	line   string
	effect effect
	header string // what the line needs, if anything
}

// effect is what a fault does to its peer. The sweep states this itself, because it tests peerlab's opinion.
type effect int

const (
	mild     effect = iota // the peer keeps working, so the fault excuses nothing
	passing                // the fault ends by itself, so the sweep adds no "for"
	halts                  // the peer may stop working, which excuses clients
	isolates               // the others lose their links to the peer, or their majority, which excuses all
)

// faults has each kind of fault, with a mild size if it has sizes.
var faults = []fault{
	{kind: chaos.Latency, line: "latency 1ms @ <-> *", effect: mild},
	{kind: chaos.Loss, line: "loss 1% @ <-> *", effect: mild},
	{kind: chaos.Duplicate, line: "duplicate 1% @ <-> *", effect: mild},
	{kind: chaos.Reorder, line: "reorder 1% @ <-> *", effect: mild},
	{kind: chaos.Bandwidth, line: "bandwidth 10MB/s @ <-> *", effect: mild},
	{kind: chaos.Hangup, line: "hangup 1% @ <-> *", effect: mild},
	{kind: chaos.Fragment, line: "fragment 100% @ <-> *", effect: mild},
	{kind: chaos.Truncate, line: "truncate 1% @ <-> *", effect: mild},
	{kind: chaos.Handshake, line: "handshake cut 1% @ <-> *", effect: mild},
	{kind: chaos.Slow, line: "disk @ slow 1ms", effect: mild},
	{kind: chaos.Clock, line: "clock @ +1ms", effect: mild},

	{kind: chaos.Corrupt, line: "disk @ corrupt", effect: passing},
	{kind: chaos.Move, line: "move @", effect: passing},
	{kind: chaos.Reset, line: "reset @ <-> a", effect: passing},
	{kind: chaos.Stall, line: "stall @ for 400ms", effect: passing},
	{kind: chaos.Outage, line: "outage b | x for 150ms", effect: passing}, // a restart of a would lose the data
	{kind: chaos.Interrupt, line: "kill @ 1ms into start for 50ms", effect: passing},
	{kind: chaos.Router, line: "router x forget", effect: passing, header: "behind home x"},

	{kind: chaos.Disk, line: "disk @ full", effect: halts},
	{kind: chaos.Disk, line: "disk @ readonly", effect: halts},
	{kind: chaos.Failing, line: "disk @ failing", effect: halts},
	{kind: chaos.Freeze, line: "freeze @", effect: halts},
	{kind: chaos.Kill, line: "kill @", effect: halts},
	{kind: chaos.Stop, line: "stop @", effect: halts},

	{kind: chaos.Partition, line: "partition @ | *", effect: isolates},
	{kind: chaos.Unreachable, line: "unreachable @ | *", effect: isolates},
	{kind: chaos.DNS, line: "dns fail @ <-> *", effect: isolates},
}

// addition is a part of a suite that must not change its verdict.
type addition struct {
	name       string
	bystanders string
	header     string
	setting    string // of a workload
	// before and during are steps that run before the check, and beside it.
	before, during string
	// active is set if a fault lasts to the end of the run, and effect is then that of the fault.
	active bool
	effect effect
	// strands is set if the fault can leave a connection half open.
	strands bool
}

func allAdditions() []addition {
	all := []addition{
		{name: "nothing"},
		{name: "respawn", header: "respawn 1s"},
		{name: "serving any", setting: "serving any"},
		{name: "an idle bystander", bystanders: "x"},
		{name: "no majority", bystanders: "x y", before: "lab kill x,y", active: true, effect: isolates},
	}
	for _, f := range faults {
		all = append(all, f.additions("x")...)
		if strings.Contains(f.line, "@") {
			all = append(all, f.additions("b")...)
		}
	}
	return all
}

// additions returns the fault at a peer, at each time at which it is harmless. Defects begin 500 ms into
// the check. So one fault covers that moment, and another begins when the defect is already there.
func (f fault) additions(peer string) (all []addition) {
	lasting := "lab " + strings.ReplaceAll(f.line, "@", peer)
	brief := lasting
	if f.effect != passing {
		brief += " for 150ms"
	}
	add := func(when string, a addition) {
		a.name, a.header = lasting+", "+when, f.header
		a.strands = f.kind == chaos.Move || f.kind == chaos.Router
		if peer == "x" {
			a.bystanders = "x"
		}
		all = append(all, a)
	}
	add("ended before", addition{before: brief + "\nlab sleep 500ms"})
	add("ended during", addition{during: "lab sleep 400ms\n" + brief})
	if f.effect == mild || f.effect != passing && peer == "x" {
		add("active before", addition{before: lasting, active: true, effect: f.effect})
		add("active during", addition{during: "lab sleep 700ms\n" + lasting, active: true, effect: f.effect})
	}
	return all
}

func TestEveryFaultHasItsRow(t *testing.T) {
	t.Parallel()
	kinds := slices.Concat(chaos.All, chaos.DiskKinds, chaos.Composed)
	for _, name := range network.FaultKinds() {
		kinds = append(kinds, chaos.Kind(name))
	}
	for _, kind := range kinds {
		if kind == chaos.Bootstrap { // a suite for servers cannot inject it
			continue
		}
		if !slices.ContainsFunc(faults, func(f fault) bool { return f.kind == kind }) {
			t.Errorf("add the kind %s to the table faults", kind)
		}
	}
}
