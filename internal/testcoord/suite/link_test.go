package suite

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"peerlab.example/peerlab/internal/network"
)

func TestOwnLinks(t *testing.T) {
	t.Parallel()
	type own = map[string]network.Link
	home, slow := network.Link{Up: 1_250_000, Down: 6_250_000, Latency: 10 * time.Millisecond}, network.Link{Up: 1000}
	const service = "program ./service $COORDINATOR\n"
	for src, want := range map[string]own{
		"group homes = a b\nlink homes up 10Mbit/s down 50Mbit/s latency 10ms": {"a": home, "b": home},
		"peers a b\nlink a latency 10 ms down 50 mbit/s up 1.25MB/s":           {"a": home},
		"peers a b c p[1..3]\nlink a,b p[2..3] up 1KB/s":                       {"a": slow, "b": slow, "p2": slow, "p3": slow},
		"peers a b\nlink all !a up 1KB/s":                                      {"b": slow},
		"param r = 1KB/s\nlink a up $r\na init":                                {"a": slow},
		"peers a\nlink all up 1KB/s\nlab add b":                                {"a": slow, "b": slow},
		"peers a\nlink b up 1KB/s\nlab add b":                                  {"b": slow},
		"peers a b\nlink all up 2KB/s latency 1s\nlink a up 1KB/s latency 0ms": {"a": slow, "b": {Up: 2000, Latency: time.Second}},
		"peers a\nlink a latency 0ms":                                          nil,
		"peers up down\nlink up down up 1KB/s":                                 {"up": slow, "down": slow},
		service + "link a up 1KB/s\na status":                                  {"a": slow},
		service + "link set up\nlink status":                                   nil, // a peer with that name
		"link init\nlink fault latency 10ms":                                   nil,
	} {
		s, err := parse("test.lab", src)
		if err != nil {
			t.Errorf("%q: %v", src, err)
		} else if d := cmp.Diff(want, s.Links.Own, cmpopts.EquateEmpty()); d != "" {
			t.Errorf("%q (-want +got):\n%s", src, d)
		}
	}
}

func TestLatencyBetweenGroups(t *testing.T) {
	t.Parallel()
	const head = "peers a b c\ngroup europe = a b\ngroup asia = c\n"
	for src, want := range map[string][2]time.Duration{ // in milliseconds, from a to b and from c to a
		"link europe <-> asia latency 90ms":                       {0, 90},
		"link europe↔asia latency 0.09":                           {0, 90},
		"link europe <-> europe latency 5ms":                      {5, 0},
		"link all <-> all latency 5ms\nlink a <-> c latency 7ms":  {5, 7},
		"link all <-> all latency 5ms\nlink a <-> b latency 0ms":  {0, 5},
		"link all latency 10ms\nlink a <-> all !a,b latency 90ms": {20, 110},
	} {
		s, err := parse("test.lab", head+src)
		if err != nil {
			t.Errorf("%q: %v", src, err)
			continue
		}
		got := [2]time.Duration{s.Links.Latency("a", "b") / time.Millisecond, s.Links.Latency("c", "a") / time.Millisecond}
		if got != want {
			t.Errorf("%q: got %d, want %d", src, got, want)
		}
	}
}

func TestLinksNeedAbilities(t *testing.T) {
	t.Parallel()
	const server, node = "program ./server $PORT\npeers a\n", "program ./node\nlink all latency 1ms\na call read\n"
	noNetem := func(a Ability) error { return map[Ability]error{CanDelay: errors.New("no netem")}[a] }
	for _, tt := range []struct{ runner, src, want string }{
		{"process", server + "link a up 1MB/s", `the runner "process" cannot limit the bandwidth; use --runner netns`},
		{"process", server + "link a latency 1ms", `the runner "process" cannot delay`},
		{"netns", server + "link a latency 1ms", "no netem"},
		{"netns", server + "link a up 1MB/s latency 0ms", ""},
		{"netns", node, ""},
	} {
		_, err := Parse("x.lab", []byte(tt.src), Options{Table: table(), Runners: runners, Runner: tt.runner, Lacks: noNetem})
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%q with %s: got %v, want %q", tt.src, tt.runner, err, tt.want)
		}
	}
}

func TestBandwidthNeedsMoreThanPartitions(t *testing.T) {
	t.Parallel()
	noIfb := func(a Ability) error { return map[Ability]error{CanLimit: errors.New("no ifb")}[a] }
	for lines, refused := range map[string]bool{
		"link a up 1MB/s": true, "lab bandwidth 1MB/s": true, "lab partition a | b\nlab heal": false, "lab chaos for 1s": false,
	} {
		_, err := Parse("x.lab", []byte("peers a b\n"+lines), Options{Table: table(), Runners: runners, Runner: "netns", Lacks: noIfb})
		if (err != nil) != refused || err != nil && !strings.Contains(err.Error(), "no ifb") {
			t.Errorf("%q: got %v, want a refusal: %t", lines, err, refused)
		}
	}
}

func TestPromptCannotIncludeLinks(t *testing.T) {
	t.Parallel()
	read := func(string) ([]byte, error) { return []byte("link alice up 1MB/s"), nil }
	s, err := Parse("x.lab", []byte("peers alice"), Options{Table: table(), Read: read, Prompt: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.ParseMore(`include "links.lab"`); err == nil || !strings.Contains(err.Error(), "before the run") {
		t.Errorf("got the error %v, want a refusal", err)
	}
}
