package interp

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/workload"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file has the rows of testdata/checks.md. In their texts, [brackets] mark the words that some columns
// put into variables.

// check is a way to say what must hold.
type check struct {
	// line may be several lines, with " / " between them.
	line string
	// covers has the rows of the manual and the names that the check stands for.
	covers []string
	sign
	// right and wrong say for alice, bob and carol whether they show the sign. Only carol differs.
	right, wrong string
	span         span
	// header is the line of the header that the check needs, if any.
	header string
	// client makes the trio clients, which answer the requests of this workload for nodes.
	client string
	// defect is a key of defects. It says how carol goes wrong, if she does not just forget all data.
	defect string
}

// span is the time that a check is about.
type span int

const (
	aMoment span = iota
	aSecond
	theRun
)

// sign is something that a peer shows or does not show. Its answers and metrics always tell that, so
// checks of these need only the zero value.
type sign struct {
	// show logs the events of a peer. It is called in round 1, and again in round 2.
	show func(a *actor, yes bool, round int)
	// commands follow at each peer that works. # stands for a new number.
	commands []string
}

var (
	// votes is an event whose field has the answer.
	votes = sign{show: func(a *actor, yes bool, round int) {
		a.emit(custom("voted", map[string]string{"choice": pick(yes, "yes", "no"), "term": strconv.Itoa(round)}))
	}}
	// greetsOnce is a line that is shown once, or else too often.
	greetsOnce = sign{show: func(a *actor, yes bool, round int) {
		for range pick(yes, 2-round, 2) {
			a.emit(shown("messages", "hello"))
		}
	}}
	// seesAll is a view with all members, or else without alice.
	seesAll = sign{show: func(a *actor, yes bool, _ int) {
		a.emit(joined("carol"), joined("bob"), pick(yes, joined, lost)("alice"))
	}}
	missesAlice = sign{show: func(a *actor, yes bool, round int) { seesAll.show(a, !yes, round) }}
	// fullRoster comes from carol, who runs the bootstrap service. So it shares her fate.
	fullRoster = sign{show: func(a *actor, yes bool, _ int) {
		if a.name == "carol" && !a.hangs.Load() {
			a.stage.roster.sizes <- pick(a.works(), pick(yes, 3, 2), -1)
		}
	}}
	repliesSoon = sign{show: func(a *actor, yes bool, round int) {
		key, took := strconv.Itoa(round), pick(yes, 10*time.Millisecond, 50*time.Millisecond)
		a.emit(custom("asked", map[string]string{"key": key}))
		time.AfterFunc(took, func() { a.emit(custom("replied", map[string]string{"key": key, "took": took.String()})) })
	}}
	boundedRoster = sign{show: func(a *actor, yes bool, _ int) {
		a.emit(&eventv1.Event{What: &eventv1.Event_Roster{Roster: &eventv1.Roster{Size: pick[uint32](yes, 2, 3), MaxPeers: 2}}})
	}}
	toldRole, toldStatus = sign{commands: []string{"role"}}, sign{commands: []string{"status"}}
	readsItsWrite        = sign{commands: []string{"put k #", "get k"}}
)

// getsInOrder is that a peer gets two messages of alice in their order, or else those with these indexes.
func getsInOrder(otherwise ...int) sign {
	return sign{show: func(a *actor, yes bool, round int) {
		arrivals := []func() *eventv1.Event{a.stage.post(a.name, 2*round), a.stage.post(a.name, 2*round+1)}
		for _, i := range pick(yes, []int{0, 1}, otherwise) {
			a.emit(arrivals[i]())
		}
	}}
}

// allChecks returns the rows of the table.
func allChecks() []check {
	return slices.Concat(
		predicateChecks(), stepChecks(), ruleChecks(), allPeersChecks(), invariantChecks(), workloadChecks(), demandChecks(),
	)
}

// predicateChecks returns each predicate with within, never and always.
func predicateChecks() (all []check) {
	const (
		events, names = "event KIND [TEST…] [x [OP] N]", "members include|exclude NAMES"
		metric        = "metric NAME[{TEST,…}] OP N"
		answer        = "expect WHO [within D] answer COMMAND [json PATH] OP TEXT"
	)
	for _, p := range []struct {
		text, form string
		sign       sign
	}{
		{"members [alive] = [3]", "members STATE OP N", seesAll},
		{"members include [alice]", names, seesAll},
		{"members exclude [alice]", names, missesAlice},
		{"event [voted] choice=[yes]", events, votes},
		{"event [shown] text=[hello] x [1]", events, greetsOnce},
		{"output = [leader]", "output = TEXT", toldRole},
		{"output ~ [^lead]", "output ~ /RE/", toldRole},
		{"json [role] = [leader]", "json PATH OP VALUE", toldStatus},
		{"json [role] ~ [^lead]", "json PATH ~ /RE/", toldStatus},
		{"roster size = [3]", "roster size OP N", fullRoster},
		{"metric [leading] = [1]", metric, sign{}},
		{"metric [errors_total] > [0]", metric, sign{}},
		{"answer [role] = [leader]", answer, sign{}},
	} {
		add := func(when, form, right, wrong string, span span) {
			all = append(all, check{
				line: "expect [trio] " + when + " 1s " + p.text, covers: []string{form, pick(p.form == answer, answer, when+" "+p.form)},
				sign: p.sign, right: right, wrong: wrong, span: span,
			})
		}
		add("within", "expect WHO [within D] PREDICATE", "yyy", "yyn", aMoment)
		add("always", "expect WHO always D PREDICATE", "yyy", "yyn", aSecond)
		if !strings.Contains(p.text, " x ") { // too many events pass through the count that must never be
			add("never", "expect WHO never D PREDICATE", "nnn", "nny", aSecond)
		}
	}
	return all
}

// stepChecks returns the other steps that evaluate something, apart from rules and workloads.
func stepChecks() []check {
	const (
		until     = "retry WHO [within D] COMMAND … until PREDICATE"
		sometimes = "sometimes WHO [within D] PREDICATE"
		measure   = "expect measure NAME STATISTIC OP VALUE"
	)
	step := func(line string, s sign, covers ...string) check {
		return check{line: line, covers: covers, sign: s, right: "yyy", wrong: "yyn"}
	}
	return []check{
		step("[trio] [lead]", sign{}),
		{line: "! [trio] [lead]", right: "nnn", wrong: "nny"},
		step("x = [trio] [role]", sign{}),
		step("retry [trio] within 1s [lead]", sign{}, "retry WHO [within D] COMMAND …"),
		step("retry [trio] within 1s [role] until output = [leader]", sign{}, until),
		step("retry [trio] within 1s [status] until json [role] = [leader]", sign{}, until),
		step("x = [carol] role / expect $x = [leader]", sign{}, "expect $NAME OP VALUE"),
		step("x = [carol] role / expect $x ~ [^lead]", sign{}, "expect $NAME ~ /RE/"),
		step("expect [trio] within 1s metric [leading] = [1] & / wait", sign{}, "expect … &"),
		step("measure m# from [asked] to [replied] by [trio] / expect measure m# max < [20ms]", repliesSoon,
			measure, "measure NAME from EVENT to EVENT [OPTIONS]"),
		step("measure m# from [asked] to [replied] per [key] within [30ms] at origin by [trio] / expect measure m# max < [20ms]", repliesSoon,
			"measure NAME from EVENT to EVENT per FIELD within D"),
		step("measure m# of event [replied] [took] by [trio] / expect measure m# max < [20ms]", repliesSoon,
			"measure NAME of event KIND [TEST…] FIELD [by WHO]"),
		step("measure m# of metric [leading] by [trio] / expect measure m# min = [1]", sign{}, "measure NAME of VALUE [by WHO]"),
		step("measure m# rate [sent_total] for 1s by [trio] / expect measure m# max < [20]", sign{},
			measure, "measure NAME rate METRIC for D [by WHO]"),
		step("measure m# rate [sent_total] for 1s by [trio] / expect measure m# within 1s again <= [0x] + [20]", sign{},
			"expect measure NAME [within D] again <= Nx [+ SLACK]"),
		step("measure m# graph [view] / expect measure m#.components max = [1]", sign{},
			measure, "measure NAME graph COMMAND [json PATH]"),
		{line: "[trio] testfilter messagesView [1] [hello]", sign: greetsOnce, right: "yyy", wrong: "yyn", span: theRun},
		{line: "sometimes [trio] event [voted] choice=[yes]", covers: []string{sometimes}, sign: votes, right: "nny", wrong: "nnn"},
		{line: "sometimes [trio] within 1s metric [leading] = [1]", covers: []string{sometimes}, right: "nny", wrong: "nnn"},
		{line: "sometimes at least [2] of [trio] within 1s answer [role] = [leader]", right: "yny", wrong: "ynn"},
	}
}

// ruleChecks returns each form of rule over each sort of condition or value: with within, with always, and as
// an invariant.
func ruleChecks() (all []check) {
	const count, compare = "[at most|least] N of WHO [within|always D] CONDITION", "WHO [within|always D] agree on VALUE"
	for _, f := range []struct {
		who, right, wrong string
	}{
		{"[1] of [trio]", "ynn", "yny"}, // too many
		{"[2] of [trio]", "yny", "ynn"}, // too few
		{"at most [1] of [trio]", "ynn", "yny"},
		{"at least [2] of [trio]", "yny", "ynn"},
		{"[trio]", "yyy", "yyn"},
	} {
		for _, s := range []struct {
			condition, value string
			sign             sign
		}{
			{"answer [role] = [leader]", "[role]", sign{}},
			{"metric [leading] = [1]", "metric [leading]", sign{}},
			{"members [alive] = [3]", "members", seesAll},
			{"event [voted] choice=[yes]", "event [voted] [choice]", votes},
			{"event [voted] choice=[yes] per [term]", "event [voted] [choice] per [term]", votes},
		} {
			what := pick(f.who == "[trio]", "agree on "+s.value, s.condition)
			add := func(line, form string, span span) {
				all = append(all, check{
					line: line, covers: []string{form, pick(f.who == "[trio]", compare, count)},
					sign: s.sign, right: f.right, wrong: f.wrong, span: span,
				})
			}
			add("expect "+f.who+" within 1s "+what, "expect RULE [as NAME]", aMoment)
			add("expect "+f.who+" always 1s "+what, "expect RULE [as NAME]", aSecond)
			add("invariant "+f.who+" "+what, "invariant RULE", theRun)
		}
	}
	return all
}

// allPeersChecks returns the named rules, and the invariants that must be true at each peer. The answer to
// "status" has a clock.
func allPeersChecks() (all []check) {
	const (
		satisfy, each = "WHO [within|always D] satisfy NAME", "invariant WHO [within D] CONDITION"
		inJQ          = `rule in-jq = status jq 'all(.role == "leader")'`
	)
	add := func(line, header string, s sign, span span, covers ...string) {
		all = append(all, check{line: line, covers: covers, sign: s, right: "yyy", wrong: "yyn", span: span, header: header})
	}
	for _, name := range []string{"in-go", "in-jq"} {
		header := pick(name == "in-jq", inJQ, "")
		add("expect [trio] within 1s satisfy ["+name+"]", header, sign{}, aMoment, satisfy)
		add("expect [trio] always 1s satisfy ["+name+"]", header, sign{}, aSecond, satisfy)
		add("invariant [trio] satisfy ["+name+"]", header, sign{}, theRun, satisfy)
	}
	add("invariant [trio] answer [role] = [leader]", "", sign{}, theRun, each)
	add("invariant [trio] metric [leading] = [1]", "", sign{}, theRun, each)
	add("invariant [trio] within 200ms members [alive] = [3]", "", seesAll, theRun, each)
	return all
}

// invariantChecks returns the invariants that have a name.
func invariantChecks() []check {
	const named = "invariant NAME [within D]"
	invariant := func(name, rest, form string, s sign) check {
		return check{
			line: "invariant [" + name + "]" + rest, covers: []string{form, "invariant " + name},
			sign: s, right: "yyy", wrong: "yyn", span: theRun,
		}
	}
	return []check{
		invariant("no-false-death", "", named, seesAll),
		invariant("per-sender-order", "", named, getsInOrder(1, 0)),
		invariant("no-duplicates", "", named, getsInOrder(0, 1, 1)),
		invariant("no-silent-loss", " within 300ms", named, getsInOrder(0)),
		invariant("views-agree", " within 300ms", named, seesAll),
		invariant("roster-bounded", "", named, boundedRoster),
		invariant("linearizable", " read [get] write [put]", "invariant linearizable read COMMAND write COMMAND", readsItsWrite),
		invariant("linearizable", " model [cell]", "invariant linearizable model APP", readsItsWrite),
	}
}

// workloadChecks returns all workloads, without and with clients. A new one for nodes needs its requests in nodeMemory.
func workloadChecks() []check {
	load := func(name, rest, form, program string) check {
		return check{
			line: "workload [" + name + "] " + rest, covers: []string{form, "workload " + name}, header: program,
			right: "yyy", wrong: "yyn", span: aSecond,
		}
	}
	atClients := func(name, rest, requests string) check {
		c := load(name, rest, "client FILE [ARGUMENTS]", "")
		c.client = requests
		return c
	}
	const rest = "rate [60] recovery 1s for 1s"
	const mix = "workload mix [at WHO] [SETTING VALUE]… [for D] … end"
	all := []check{
		load(workload.Register, "read [get] write [put] at [trio] "+rest,
			`workload register read "COMMAND" write "COMMAND" [cas "COMMAND"] [at WHO] [for D]`, ""),
		load(workload.Set, "add [add] read [list] at [trio] "+rest, `workload set add "COMMAND" read "COMMAND" [at WHO] [for D]`, ""),
		load(workload.Mix, "at [trio] "+rest+" / put $KEY [1] / expect get $KEY output = [1] / end", mix, ""),
		load(workload.Mix, "at [trio] "+rest+" / put $KEY [1] / expect get $KEY jq '.answer == 1' / end", mix, ""),
		atClients(workload.Register, rest, "lin-kv"),
		atClients(workload.Set, rest, "g-set"),
	}
	for _, name := range workload.Names() {
		settings := pick(name == "lin-kv", "concurrency 2n rate [300] recovery 1s for 1s", rest) // few cas succeed
		all = append(all, load(name, settings, "workload NAME [SETTING VALUE]… [for D]", "program node "+name))
		// Requests to clients come in bursts, so it takes more of them to see all three serve in turns.
		all = append(all, atClients(name, strings.Replace(settings, "[60]", "[200]", 1), name))
	}
	return all
}

// defects spoil only some requests, so that only the demands of the edition notice them.
var defects = map[string]quirk{
	"errors": everyNth(3, busy),
	"gaps":   only("list", everyNth(2, func(request) (any, error) { return "", nil })),
	"a hang": func(r request) (any, error) {
		if r.n == 1 {
			<-r.ctx.Done()
		}
		return r.do()
	},
}

// demandChecks returns the workloads with each of the defects.
func demandChecks() []check {
	const set, register = "[set] add [add] read [list]", "[register] read [get] write [put]"
	demand := func(defect, load, header string) check {
		return check{
			line: "workload " + load + " at [trio] rate [200] recovery 1s for 1s", header: suite.Edition + "\n" + header,
			defect: defect, right: "yyy", wrong: "yyn", span: aSecond,
		}
	}
	const requests = "program server\ncommand add value = POST http://localhost/$value\ncommand list = GET http://localhost/"
	mix := func(defect, header string) check {
		c := demand(defect, "mix", header)
		c.line = strings.Replace(c.line, "[200]", "[60]", 1) + " / add $KEY / end"
		return c
	}
	return []check{
		demand("errors", set, ""), demand("errors", register, ""), demand("gaps", set, ""), demand("a hang", set, requests),
		mix("errors", ""), mix("a hang", requests),
	}
}
