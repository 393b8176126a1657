package suite

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// parseFor parses a suite for a runner. It also knows two runners with images.
func parseFor(runner, src string) (*Suite, error) {
	containers := slices.Concat(local, NetworkFaults, []Ability{CanOwnPorts, CanImage})
	all := append(slices.Clone(runners),
		Runner{Name: "pods", Can: containers}, Runner{Name: "docker", Can: append(slices.Clone(containers), CanReadImage, CanConfigureImage)})
	return Parse("x.lab", []byte(src), Options{Table: table(), Runners: all, Runner: runner})
}

func TestLinesForSomePeers(t *testing.T) {
	t.Parallel()
	s, err := parseFor("netns", `program relay
		env A = 1
		ready ping
		command get = get-a
		command put = put-a
		peers r c1 c2
		group clients = c1 c2
		for clients
			program client
			env B = 2
			command get = get-b
			after r
		end
		for c2
			ready pong
			respawn 1s
		end`)
	if err != nil {
		t.Fatal(err)
	}
	for peer, want := range map[string]string{
		"r":  "relay [A=1] ping [get-a put-a] [] 0s",
		"c1": "client [A=1 B=2] ping [put-a get-b] [r] 0s",
		"c2": "client [A=1 B=2] pong [put-a get-b] [r] 1s",
	} {
		own := s.Program.Of(peer)
		commands := phrase.Each(own.Commands, func(c program.Command) program.Line { return c.Line })
		got := fmt.Sprintf("%s %s %s %s %s %s", own.Start, []string(own.Env), own.Ready[0].Line, commands, own.After, own.Respawn)
		if got != want {
			t.Errorf("%s: got %s, want %s", peer, got, want)
		}
	}
}

func TestWrongLinesForSomePeers(t *testing.T) {
	t.Parallel()
	const header = "program a\nready b\npeers alice bob\n"
	const onlyBob = header + "for bob\ncommand get key = c\ncommand put key value = c\nprogram v2 = d\nend\n"
	for src, want := range map[string]string{
		header + "for bob\nenv A = b":                                      `this "for" block has no "end"`,
		header + "for bob\nend":                                            `this "for" block is empty`,
		header + "for bbo\nenv A = b\nend":                                 `"bob"`,
		header + "for all\nenv A = b\nend":                                 `for all peers, put the lines outside "for"`,
		header + "for bob\nlab kill bob\nend":                              `a "for" block can contain only`,
		header + "lab kill bob\nfor bob\nenv A = b\nend":                   "before the first step",
		header + "after bob":                                               `"after" needs a "for" block`,
		header + "for bob\nafter bob\nend":                                 "bob after bob",
		header + "for bob\nafter alice\nend\nfor alice\nafter bob\nend":    "cycle in the start order",
		header + "for bob\nafter carol\nend\nlab add carol":                `which only "lab add" starts`,
		header + "respawn 1ms":                                             "at least 100ms",
		header + "stopsignal SIGINT":                                       `needs an "image" line`,
		header + "program new = b":                                         `NAME is not "new"`,
		header + "program v2 = b\nprogram v2 = c":                          "duplicate program",
		header + "lab restart bob as v2":                                   `a program name after "as"`,
		onlyBob + "lab restart all as v2":                                  `alice has no program "v2"`,
		onlyBob + "alice get k":                                            `alice has no command "get"; it is defined only for bob`,
		onlyBob + "! all get k":                                            `alice has no command "get"`,
		onlyBob + "retry any get k":                                        `alice has no command "get"`,
		onlyBob + "workload register read get write put":                   `x.lab:9:1: alice has no command "get"`,
		onlyBob + "command get = c":                                        "use the same number",
		"peers alice bob\nfor bob\nprogram a\nready b\nend":                "alice has no program or image",
		"program a\npeers bob\nrespawn 1s\nbob call read":                  "is supported only for servers",
		"program a $COORDINATOR\npeers alice bob\nfor bob\nprogram b\nend": "cannot mix kinds",
		"program a $COORDINATOR\nprogram v2 = b\npeers bob":                "only some versions",
		"program a\nprogram v2 = b $COORDINATOR\npeers bob":                "only some versions",
	} {
		if _, err := parseFor("netns", src); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want %q", src, err, want)
		}
	}
	if _, err := parseFor("netns", onlyBob+"bob get k\nworkload register read get write put at bob\nlab restart bob as v2"); err != nil {
		t.Error(err)
	}
}

// TestProgramOfOthers checks that no peer gets another program by accident. Each suite has an error, a note
// or neither.
func TestProgramOfOthers(t *testing.T) {
	t.Parallel()
	const header = "peers db web cache\nprogram app\nprogram v2 = app2\nready ping\n"
	block := func(who, lines string) string { return "for " + who + "\n" + lines + "\nend\n" }
	db := block("db", "program postgres")
	const replaced = `v2 also replaces the program that a "for" block gives db`
	for _, tt := range []struct{ src, wrong, note string }{
		{src: db + block("db,web", "program b"), wrong: `overrides "program" for db (previously set in x.lab:5`},
		{src: db + block("db,web", "image b --fast"), wrong: `overrides "program"`},
		{src: block("db", "image a") + block("db,web", "image b"), wrong: `overrides "image"`},
		{src: block("db", "program v3 = a") + block("db,web", "program v3 = b"), wrong: `overrides "program v3"`},
		{src: block("db,cache", "program a") + block("db,web", "program b"), note: `overrides "program" for db`},
		{src: block("db", "image postgres") + block("db,web", "program b"), note: `overrides "program" for db`},
		{src: block("db", "ready a") + block("db,web", "ready b"), note: `overrides "ready"`},
		{src: block("db", "command get = a") + block("db,web", "command get = b"), note: `overrides "command get"`},
		{src: block("db,web", "program b") + db},
		{src: db + block("db", "program b")},
		{src: db + block("db,web", "program postgres\nenv A = b")},

		{src: db + "lab restart all as v2", note: replaced},
		{src: block("db", "image postgres -F") + "lab restart all as v2", note: replaced},
		{src: block("db,web", "program v2 = b") + db + "lab restart all as v2", note: replaced},
		{src: db + "lab restart all !db as v2\nlab restart db as v2\nlab restart all"},
		{src: db + "group both = db web\nlab restart both as v2", note: replaced},
		{src: block("db", "program app --first") + "lab restart all as v2", note: replaced},
		{src: block("db", "program app-v0.9") + "lab restart all as v2", note: replaced},
		{src: block("db", "program old/app") + "lab restart all as v2", note: replaced},
		{src: db + "program v3 = postgres --new\nlab restart all as v3", note: "v3 also replaces"},
		{src: block("db", "program postgres\nprogram v2 = postgres2") + "lab restart all as v2"},
		{src: db + block("db,web", "program v2 = b") + "lab restart all as v2"},
	} {
		var wrong, note string
		if s, err := parseFor("docker", header+tt.src); err != nil {
			wrong = err.Error()
		} else {
			note = strings.Join(s.Notes, "\n")
		}
		has := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
		if !has(wrong, tt.wrong) || !has(note, tt.note) {
			t.Errorf("%q: got the error %q and the note %q, want %q and %q", tt.src, wrong, note, tt.wrong, tt.note)
		}
	}
}

// TestImages checks what each runner says about an image, in an error or a note.
func TestImages(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ runner, src, want string }{
		{"docker", "image a --fast", ""},
		{"docker", "image a --fast\nprogram b", "write these arguments there"},
		{"docker", "image a\nimage b", "already set in line 1"},
		{"docker", "image a\nstopsignal STOP", "SIGINT"},
		{"pods", "image a", "ENTRYPOINT and CMD"},
		{"pods", "image a\nprogram b\nready c", "cannot see the STOPSIGNAL"},
		{"pods", "image a\nprogram b\nstopsignal int", "cannot see the HEALTHCHECK"},
		{"pods", "image a\nprogram b\nstopsignal int\nready c", ""},
		{"netns", "image a", "run a container image"},
		{"netns", "image a\nprogram b", "does not support images"},
	} {
		var got string
		if s, err := parseFor(tt.runner, tt.src+"\nlab kill bob"); err != nil {
			got = err.Error()
		} else {
			got = strings.Join(s.Notes, "\n")
		}
		if !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%q with %s: got %q, want %q", tt.src, tt.runner, got, tt.want)
		}
	}
}
