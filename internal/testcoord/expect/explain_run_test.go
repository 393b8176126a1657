package expect_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// Expectations for the tests.
var (
	twice   = logs("message", expect.Count{Op: "=", N: 2})
	hello   = logs("message", once, is("from", "alice"), is("text", "hello"))
	red     = logs("data", once, is("key", "color"), is("value", "red"))
	noLoss  = expect.Unmet{Want: expect.Event{Kind: "lost"}, Never: true}
	silence = expect.Unmet{Want: expect.Event{Kind: "message"}, Never: true}

	once = expect.Count{Op: ">=", N: 1}
)

func logs(kind string, count expect.Count, tests ...expect.Test) expect.Unmet {
	return expect.Unmet{Want: expect.Event{Kind: kind, Count: count, Tests: tests}}
}

func is(field, value string) expect.Test {
	return expect.Test{Field: field, Comparison: expect.Comparison{Op: "=", Want: value}}
}

func members(state app.State, n int) expect.Unmet {
	return expect.Unmet{Want: expect.Members{State: state, Count: expect.Count{Op: "=", N: n}}}
}

// at returns the expectation at a peer.
func at(peer string, u expect.Unmet) expect.Unmet {
	u.Peer = peer
	return u
}

// TestCauses explains small runs, one for each kind of cause. The expectation fails at 6 s.
func TestCauses(t *testing.T) {
	t.Parallel()
	const split = "\n1.95 all fault partition alice bob | carol as lab1\n"
	for _, tt := range []struct {
		name string
		log  string
		peer string
		want expect.Unmet
		says string // the explanation, or empty if the run shows no cause
	}{
		{
			"the sender believed the receiver lost", together + split + "2.5 alice suspected carol\n2.93 alice lost carol\n4 alice sent hello bob", "carol", hello,
			"carol was not a recipient: alice had considered carol lost since 2.930 s; a partition separated them since 1.950 s",
		},
		{
			"a message to one member", together + split + "4 alice tells carol hello", "carol", hello,
			"alice sent the message at 4.000 s; a partition separated alice and carol since 1.950 s",
		},
		{
			"a partition in one direction", together + "1 all fault partition alice -> carol\n2 alice sent hello bob carol", "carol", hello,
			"alice sent the message at 2.000 s; a partition blocked all traffic from alice to carol since 1.000 s",
		},
		{
			"a partition of packets lets messages pass", together + "1 all fault partition alice | carol on packets\n2 alice sent hello bob carol", "carol", hello, "",
		},
		{"loss is no certain cause", together + "1 all fault loss 50%\n2 alice sent hello bob carol", "carol", hello, ""},
		{"a fault elsewhere", together + "1 all fault partition alice | bob\n2 alice sent hello bob carol", "carol", hello, ""},
		{
			"sent too early", "0 all starts\n0.1 alice joined alice\n1 alice sent hello\n2 carol joined carol alice", "carol", hello,
			"alice sent the message at 1.000 s, before carol joined at 2.000 s",
		},
		{
			"the chat is not started", together + "1 carol command member join\n2 alice sent hello bob", "carol", hello,
			"carol was not a recipient: the chat was not running at carol",
		},
		{"the queue is full", together + "2 alice sent hello carol\n2 alice dropped hello carol the queue is full", "carol", hello, "alice sent the message at 2.000 s; alice dropped the message at 2.000 s: the queue is full"},
		{"another text", together + "2 alice sent hallo bob carol\n2 carol message alice hallo", "carol", hello, `alice sent no such message; the last one was "hallo"`},
		{
			"another text from anyone", together + "2 alice sent hallo bob carol", "carol", logs("message", once, is("text", "hullo")),
			`no peer sent such a message; the last one was "hallo"`,
		},
		{"one message of two", together + "2 alice sent hello carol\n2 carol message alice hello", "carol", twice, "the other peers sent only 1 such message"},
		{"no message", together, "carol", hello, "alice sent no chat message"},
		{"its own message", together + "2 alice sent hello bob carol", "alice", hello, "alice sent the message, and no peer receives its own messages"},
		{"no cause", together + "2 alice sent hello bob carol", "carol", hello, ""},

		{"never joined", "0 all starts\n0.1 alice joined alice bob\n0.1 bob joined alice bob", "alice", members(app.Alive, 3), "carol had not joined"},
		{"killed", together + "3 carol kill\n4 alice lost carol", "alice", members(app.Alive, 3), "carol was killed at 3.000 s"},
		{"not joined again", together + "3 carol kill\n3.5 alice lost carol\n4 carol starts", "alice", members(app.Alive, 3), "carol had not joined again after its restart at 4.000 s"},
		{"not noticed yet", together + "5.9 carol kill", "alice", members(app.Alive, 2), "alice still considered carol alive; carol was killed at 5.900 s"},
		{
			"frozen", together + "3 carol fault freeze carol\n3.5 alice suspected carol\n4 alice lost carol", "alice", members(app.Alive, 3),
			"alice had considered carol lost since 4.000 s; carol was frozen since 3.000 s",
		},
		{
			"healed too late", together + split + "2.5 alice suspected carol\n3 alice lost carol\n5.9 all healed partition alice bob | carol as lab1", "alice", members(app.Alive, 3),
			"alice had considered carol lost since 3.000 s; a partition separated them from 1.950 s to 5.900 s",
		},
		{
			"a fault that ended before the loss", together + "1 all fault partition alice | carol\n2 all healed partition alice | carol\n5 alice suspected carol\n5.5 alice lost carol", "alice", members(app.Alive, 3),
			"alice had considered carol lost since 5.500 s",
		},
		{"expecting more members than there are peers", together, "alice", members(app.Alive, 4), "the run has only 3 peers"},
		{"expecting fewer members than there are", together, "alice", members(app.Alive, 2), "the group had 3 members: alice, bob and carol"},
		{"a graceful leave is no loss", together + "3 carol left carol\n3 alice left carol\n3 carol quit", "alice", members(app.Lost, 1), `carol left gracefully at 3.000 s, so its state is "left", not "lost"`},
		{"an unexpected loss", together + split + "3 alice lost carol", "alice", noLoss, "alice had considered carol lost since 3.000 s; a partition separated them since 1.950 s"},
		{"a missing member by name", together + split + "3 alice lost carol", "alice", expect.Unmet{Want: expect.Includes{Names: []string{"carol"}}}, "alice had considered carol lost since 3.000 s; a partition separated them since 1.950 s"},

		{
			"a message that arrives late", together + "1 all fault partition alice | carol\n2 alice sent hello carol\n5 all healed partition alice | carol\n5.1 carol message alice hello", "carol", silence,
			"alice sent the message at 2.000 s; a partition separated alice and carol from 1.000 s to 5.000 s",
		},
		{
			"data behind a partition", together + split + "3 alice data color red alice\n3 bob data color red alice", "carol", red,
			`alice set the key to "red" at 3.000 s; a partition separated alice and carol since 1.950 s`,
		},
		{
			"a write lost by a split", together + split + "3 alice data color red alice\n4 carol data color blue carol", "carol", red,
			`alice set the key to "red" at 3.000 s, but later carol set the key to "blue" at 4.000 s; a partition separated them since 1.950 s`,
		},
		{"another value", together + "3 alice data color blue alice", "alice", red, `the last change to "color" did not match: alice set the key to "blue" at 3.000 s`},
		{"no value", together, "alice", red, `no peer changed "color"`},
		{"a small roster", together + "1 alice roster 2 2", "alice", expect.Unmet{Want: expect.Roster{Size: expect.Count{Op: "=", N: 3}}}, "the roster has only 2 places"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var want []string
			if tt.says != "" {
				want = []string{tt.says}
			}
			run := readRun(t, tt.log, 6*time.Second)
			got := expect.Explain(run, run.Duration, at(tt.peer, tt.want))
			if d := cmp.Diff(want, got.Causes); d != "" {
				t.Error(d)
			}
		})
	}
}

// TestOneCause checks that a cause shared by several peers is listed once.
func TestOneCause(t *testing.T) {
	t.Parallel()
	run := readRun(t, together+"1 all fault partition alice bob | carol\n2 alice lost carol\n2.1 bob lost carol\n3 carol lost alice bob", 6*time.Second)
	var unmet []expect.Unmet
	for _, peer := range []string{"alice", "bob", "carol"} {
		unmet = append(unmet, at(peer, members(app.Alive, 3)))
	}
	want := []string{"alice had considered carol lost since 2.000 s; a partition separated them since 1.000 s"}
	if d := cmp.Diff(want, expect.Explain(run, run.Duration, unmet...).Causes); d != "" {
		t.Error(d)
	}
}

// TestParts checks the times of a cause, which follows a traced message to the fault that dropped it.
func TestParts(t *testing.T) {
	t.Parallel()
	run := readRun(t, together+"2 alice tells carol hello\n3 alice dropped hello carol lost\n3.5 alice tells bob hi", 4*time.Second)
	for _, e := range run.Events {
		if m := e.GetSent(); m != nil {
			m.Via = "send"
		} else if m := e.GetDropped(); m != nil {
			m.Via, m.Fault = "send", "loss 1%"
		}
	}
	want := []record.Part{
		{Text: "alice sent the message at 2.000 s", At: new(2 * time.Second)},
		{Text: `the fault "loss 1%" dropped the message at 3.000 s`, At: new(3 * time.Second)},
	}
	unmet := at("carol", logs("message", expect.Count{Op: "=", N: 1}, is("from", "alice")))
	if d := cmp.Diff(want, expect.Explain(run, run.Duration, unmet).Parts); d != "" {
		t.Error(d)
	}
}

func ExampleExplain() {
	run := readRun(&testing.T{}, together+"1 all fault partition alice | carol\n2 alice lost carol\n3 alice sent hello bob", 4*time.Second)
	for _, line := range expect.Explain(run, run.Duration, at("carol", hello)).Lines() {
		fmt.Println(line)
	}
	// Output:
	// cause   carol was not a recipient: alice had considered carol lost since 2.000 s; a partition separated them since 1.000 s
}
