package matrix

import (
	"cmp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A subject is a program of the matrix. All subjects have the command "call": see testdata/probe.
type subject struct {
	name string
	// spec is what suite.Abilities must know of the header.
	spec   program.Spec
	header string
	// join makes the peer WHO take part, and bootstrap is a command that needs the bootstrap service.
	join, bootstrap string
	// messages is a workload that sends messages, or "".
	messages string
	// counts has steps that know the exact traffic, or "" if the program sends in the background.
	counts string
	// resets has steps that see the reset of a connection. If it is "", memberResets sees its event.
	resets string
	// noRoute has a step that sees the error of a send to bob, or "" if the program does not get it.
	noRoute string
	// moves has steps in which bob moves, or "". Only those of "server" see that his address has changed.
	moves string
	// only has the abilities that runs try. If it is nil, they try all.
	only []suite.Ability
}

// tries reports whether runs try an ability.
func (s subject) tries(a suite.Ability) bool { return s.only == nil || slices.Contains(s.only, a) }

// The values of subject.counts. A restart sets the counts to 0, after the last connection has closed.
const (
	idle = `lab sleep 1s
		lab restart all
		expect all always 300ms metric net_sent_packets_total = 0
		expect all metric net_received_packets_total = 0
		`
	nodeCounts = idle + `alice call tell
		lab partition alice | bob
		! alice call tell
		expect alice metric net_sent_packets_total = 2
		expect alice,bob metric net_received_packets_total = 1
		lab heal`
	// The burst goes to alice, because another trial gives bob a downlink.
	serverCounts = idle + `alice call socket-discard
		bob call socket-burst-alice
		expect bob metric net_sent_packets_total = 100
		expect bob metric net_sent_bytes_total = 102800
		expect alice metric net_received_packets_total = 100
		lab partition alice | bob
		bob call socket-burst-alice
		expect bob metric net_sent_packets_total = 200
		expect alice always 300ms metric net_received_bytes_total = 102800
		expect alice metric net_sent_bytes_total = 0
		lab heal`
)

// The values of subject.resets. After the restart, the servers have only one connection.
const (
	memberResets = `lab reset alice <-> bob on rpc
		expect alice event fault kind=reset`
	serverResets = `lab restart all
		bob call socket-listen
		alice call socket-dial-bob
		alice call socket-ask
		lab reset alice <-> bob
		alice call socket-ended
		alice call socket-dial-bob
		alice call socket-ask`
)

var subjects = []subject{
	{name: "own", join: "WHO init", bootstrap: "bootstrap list"},
	{
		name: "no-membership", spec: program.Spec{Profile: "none"}, join: "WHO init", bootstrap: "bootstrap list",
		only: []suite.Ability{suite.CanPartition, suite.CanKill},
	},
	{
		name: "service", spec: program.Spec{Kind: program.Service}, bootstrap: "bootstrap list",
		header: "program MEMBER service $SELF $GROUP $BOOTSTRAP $COORDINATOR",
	},
	{
		name: "node", spec: program.Spec{Kind: program.Node}, header: "program PLAIN", bootstrap: "call bootstrap",
		messages: "workload echo for 2s", counts: nodeCounts,
	},
	{
		name: "server", bootstrap: "call bootstrap", counts: serverCounts, resets: serverResets, noRoute: "alice call no-route",
		moves: "lab move bob\n! alice call tell\nlab move bob to bob\n" + reach, // alice keeps his first address
		spec:  program.Spec{Kind: program.Server, Start: program.Line{words.Variable(program.VarPort), words.Variable(program.VarBootstrap)}},
		header: `program PLAIN $HOST:$PORT $PEERS $BOOTSTRAP
			ready within 2m GET http://$HOST:$PORT/hello
			command call request = POST http://$HOST:$PORT/$request`,
	},
	{
		name: "fixed-ports", spec: program.Spec{Kind: program.Server}, bootstrap: "call bootstrap",
		counts: serverCounts, resets: serverResets, noRoute: "alice call no-route",
		moves: "lab move bob\n" + reach + "\n" + cuts("lab partition alice | bob", "lab heal"), // alice uses his name
		header: `program PLAIN :8080 alice:8080,bob:8080
			ready within 2m GET http://localhost:8080/hello
			command call request = POST http://localhost:8080/$request`,
	},
}

// reach waits until alice reaches bob. It stands before each ability, so that a later failure of
// "call tell" is the effect of a fault.
const reach = "retry alice within 2m call tell"

// A trial uses an ability, and passes only if it sees the effect.
type trial struct {
	ability       suite.Ability
	header, steps string
}

// alone reports whether a trial needs a run of its own, in which bob does not reach alice.
func (t trial) alone() bool { return t.ability == suite.CanRoute }

// trials is in the order of a run.
var trials = []trial{
	{suite.CanAdd, "", "lab add carol\nCAROL\nretry carol within 2m call remember\ncarol call recall"},
	{suite.CanEnv, "env COLOUR = blue", "all call colour"},
	{suite.CanFiles, `env NOTE = ./script.txt
		env FILE = copy.txt
		env SUBDIR = copy.d
		env ORIGINAL = ./copy.d`, `all call note
		bob call spoil
		! bob call spoil
		alice call spoil
		lab restart bob as new
		JOIN
		` + reach + `
		bob call spoil`},
	{suite.CanCommand, "command say = PLAIN echo $SELF says", `bob say hello
		expect bob output = "bob says hello"`},
	{suite.CanExecute, "", `! alice call recall
		alice execute script.txt
		alice call recall`},
	{suite.CanLog, "", "alice log on alice.txt\n" + reach + "\nalice log off"}, // the test reads the file
	{suite.CanLoad, "", `workload register read "call get" write "call put-$VALUE" at alice for 2s
		MESSAGES`},
	{suite.CanDisk, "", `alice call write
		lab disk alice full
		! alice call write
		bob call write
		lab disk alice ok
		alice call write`},
	{suite.CanFailDisk, "", `lab disk alice failing
		! alice call scribble
		bob call write
		lab disk alice ok
		lab disk alice slow 10ms for 1m
		alice call scribble
		lab disk alice ok
		lab disk alice sync
		lab disk alice corrupt scribble*
		! alice call find-whole`},
	{suite.CanBootstrap, "", `retry alice within 2m ASK
		lab bootstrap stop
		! alice ASK
		lab bootstrap start
		retry alice within 2m ASK`},
	{suite.CanCount, "", `expect alice metric net_sent_packets_total > 0
		expect bob metric net_received_bytes_total > 0
		COUNTS`},
	{suite.CanPartition, "", cuts("lab partition alice | bob", "lab heal")},
	{suite.CanLimit, "link bob down 200KB/s", "lab heal\nalice call tell-much"},
	{suite.CanLose, "", cuts("lab loss 100% alice <-> bob", "lab heal")},
	{suite.CanDelay, "", cuts("lab latency 2s alice <-> bob", "lab heal")},
	{suite.CanFailSends, "", cuts("lab unreachable alice | bob\nNOROUTE", "lab heal")},
	{suite.CanReset, "", "RESETS"},
	{suite.CanSelect, "", `lab loss 100% alice -> bob on call:echo
		! alice echo-at bob
		retry bob echo-at alice
		lab heal
		retry alice echo-at bob`},
	{suite.CanFreeze, "", cuts("lab freeze bob", "lab thaw bob")},
	{suite.CanStall, "", `bob call lock-often
		lab stall bob for 2s
		lab sleep 4s
		bob call stalled`},
	{suite.CanGauge, "", `measure sockets of metric process_open_sockets
		measure memory of metric process_memory_bytes by alice
		expect measure sockets within 1m again <= 1x + 20
		expect bob metric process_open_sockets < 200
		bob call leak-sockets
		bob call leak-memory
		expect bob metric process_open_sockets >= 200
		expect bob metric process_memory_bytes > 32e6
		expect measure memory within 1m again <= 1x + 16e6`},
	{suite.CanGoroutines, "", `expect bob metric process_goroutines < 1000
		bob call leak-goroutines
		expect bob metric process_goroutines > 1000`},
	{suite.CanIsolate, suite.NeedsMachines, "alice call remember\n! bob call recall"},
	{suite.CanRestart, "", `bob call remember
		bob call recall
		lab restart bob
		JOIN
		` + reach + `
		! bob call recall`},
	{suite.CanClock, "", `alice call mark
		! alice call late
		lab clock alice +1h
		alice call late`},
	{suite.CanCutPower, suite.NeedsPowerCuts, `bob call scribble
		lab kill bob process
		lab restart bob
		JOIN
		` + reach + `
		bob call find-whole
		lab kill bob
		lab restart bob
		JOIN
		` + reach + `
		! bob call find-whole`},
	{suite.CanTear, "", strings.Repeat(`bob call scribble
		lab kill bob torn
		lab restart bob
		JOIN
		`+reach+"\n", 8) + "bob call find-part"},
	{suite.CanSilence, "", killConnected("lab kill bob") + `
		alice call socket-ended
		` + killConnected("lab kill bob silent\nlab heal") + `
		! alice call socket-ended
		! alice call socket-ask
		alice call socket-ended`},
	{suite.CanHangUp, "", `bob call socket-listen
		alice call socket-dial-bob
		lab hangup 100% bob -> alice
		! alice call socket-ask
		alice call socket-ended
		lab heal
		alice call socket-dial-bob
		alice call socket-ask`},
	{suite.CanFailDNS, "", `bob call socket-listen
		alice call socket-dial-bob
		lab dns fail alice -> bob
		lab sleep 6s # Go caches addresses
		alice call socket-ask
		! alice call socket-dial-bob
		lab heal
		alice call socket-dial-bob`},
	{suite.CanSplitTCP, "", `bob call socket-listen
		alice call socket-dial-bob
		alice call socket-echo
		lab truncate 100% bob -> alice
		! alice call socket-echo
		alice call socket-ended
		lab heal
		alice call socket-dial-bob
		lab handshake cut 100% bob -> alice
		! alice call socket-echo
		lab heal
		alice call socket-dial-bob
		lab fragment 100%
		! alice call socket-echo`},
	{suite.CanMove, "", `MOVES
		lab kill alice
		lab move bob to alice
		lab move alice to bob
		REJOIN
		` + reach},
	{suite.CanKill, "", "lab kill bob\n! alice call tell"},
	{suite.CanRoute, "behind home alice", `all call socket-listen
		! bob call socket-dial-alice
		expect bob event net_trace router=alice reason=private protocol=tcp
		retry alice call socket-ping-bob
		retry bob call socket-ping-back
		retry alice call socket-dial-bob
		alice call socket-ask
		lab router alice forget
		! bob call socket-ping-back
		expect bob event net_trace router=alice reason=ended protocol=udp
		! alice call socket-ask
		expect alice event net_trace router=alice reason=ended protocol=tcp port=4000
		retry alice call socket-ping-bob
		lab router alice move
		! bob call socket-ping-back
		expect bob event net_trace router=alice reason=moved protocol=udp`},
}

// cuts returns the steps for a fault that keeps alice from reaching bob.
func cuts(fault, repair string) string {
	return strings.Join([]string{fault, "! alice call tell", repair, reach}, "\n")
}

// killConnected returns the steps that kill bob while alice has a connection to him, and restart him.
func killConnected(kill string) string {
	return strings.Join([]string{
		"bob call socket-listen", "alice call socket-dial-bob", "alice call socket-ask", kill, "lab restart bob", "JOIN", reach,
	}, "\n")
}

// lines returns the header and the steps of a suite with some trials.
func (s subject) lines(trials ...trial) (header, steps []string) {
	profile := cmp.Or(s.spec.Profile, "lan") // with lan, a short fault loses no member
	header = []string{"peers alice bob", "profile " + profile, s.header}
	steps = []string{strings.ReplaceAll(s.join, "WHO", "all")}
	for _, t := range trials {
		if header, steps = append(header, t.header), append(steps, reach, t.steps); t.alone() {
			steps = []string{strings.ReplaceAll(s.join, "WHO", "? all"), t.steps} // a member behind a router fails without "?"
		}
	}
	own := strings.NewReplacer("JOIN", strings.ReplaceAll(s.join, "WHO", "bob"), "CAROL", strings.ReplaceAll(s.join, "WHO", "carol"),
		"RESETS", strings.ReplaceAll(cmp.Or(s.resets, memberResets), "\t", ""),
		"REJOIN", strings.ReplaceAll(s.join, "WHO", "all"), "MOVES", s.moves, "NOROUTE", s.noRoute,
		"ASK", s.bootstrap, "MESSAGES", s.messages, "COUNTS", strings.ReplaceAll(s.counts, "\t", ""), "\t", "")
	split := func(texts []string) []string {
		lines := strings.Split(own.Replace(strings.Join(texts, "\n")), "\n")
		return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
	}
	return split(header), split(steps)
}
