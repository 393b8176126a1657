// Package reporttest provides a run for tests. Its texts attack the readers of reports.
package reporttest

import (
	"encoding/json"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Hostile has texts that could be mistaken for something else: markup, commands to a terminal, or
// lines of a report.
var Hostile = []string{
	`</script><script>document.title="owned"</script>`, `"><img src=x onerror=document.title="owned">`,
	`' onmouseover='document.title="owned"`,
	`</title></style></svg><svg onload=document.title="owned">`, `<!--<script>`, `]]><x/>`,
	`&lt;&#60;%3C`, `{{.Script}}${alert(1)}`,
	"\x1b[2J\x1b]0;owned\x07", "two\nlines\r\nok 99 - not a step", "nul\x00del\x7fc1\u009b",
	"\u202egnp.exe\u2066", "\xff\xfe not utf8",
	`# SKIP \# TODO`, "--- \n...\n1..0", "javascript:alert(1)", "\u2028\u2029", "名前 𝒳 é",
	strings.Repeat("long ", 5000), "\ufffe\uffff", "__proto__", "constructor", "",
}

// HostileRun returns a run that uses each text of Hostile wherever a text is possible.
func HostileRun() *record.Run {
	const ms = time.Millisecond
	r := &record.Run{Suite: Hostile[0], File: Hostile[1], Runner: Hostile[2], Version: Hostile[3], Duration: 50 * ms}
	for i, s := range Hostile {
		at := time.Duration(i) * ms
		why := record.Explanation{Causes: []string{s}, Faults: []string{s}, Logged: []string{s}}
		why.LastChange, why.Evidence = &record.Part{Text: s, At: &at}, &record.Evidence{Subject: s}
		r.Readings = append(r.Readings, hostileReadings(s, at)...)
		r.Peers = append(r.Peers, s)
		r.Tags, r.Reproduce = append(r.Tags, s), append(r.Reproduce, s)
		r.Sections = append(r.Sections, record.Section{Title: s})
		r.Steps = append(r.Steps,
			record.Step{
				Line: i, Text: s, Section: s, Status: record.Failed,
				CheckResult: record.CheckResult{Err: s, Details: []string{s, s}}, Explanation: why,
			},
			record.Step{Line: i, Text: s, Section: s, Status: record.Skipped, CheckResult: record.CheckResult{Err: s}},
			record.Step{
				Line: i, Text: s, File: s, Status: record.Passed,
				CheckResult: record.CheckResult{Details: []string{s}},
			})
		r.Problems = append(r.Problems, record.Problem{Text: s, Details: []string{s}})
		unit := []record.Unit{record.PerSecond, record.Nanoseconds}[i%2]
		r.Measures = append(r.Measures, measure.New(s, unit, []record.Sample{record.DurationSample(s, 0, ms)}))
		r.Measures, r.Graphs = append(r.Measures, hostileSpread(s)...), append(r.Graphs, hostileGraph(s))
		r.Lives = append(r.Lives, record.Life{Peer: s, To: 5 * ms, End: s})
		clean := strings.ToValidUTF8(s, "?")
		proof := record.Event{At: at, Event: &eventv1.Event{
			Node: clean, Seq: 1, What: &eventv1.Event_Lost{Lost: &eventv1.Member{Peer: clean}},
		}}
		r.Invariants = append(r.Invariants, record.Invariant{
			Name: s, Violations: []record.Violation{{
				Message: s, Proof: []record.Event{proof},
				Operations: []record.Operation{{Peer: s, Line: s, Result: &s}, {Err: s, End: -1}},
			}}, Explanation: why,
		})
		m := &eventv1.Message{
			App: clean, Id: clean + "/1", From: clean, To: clean, Text: clean, Reason: clean,
			Receivers: []string{clean, "x"},
		}
		for n, e := range []*eventv1.Event{
			{What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: clean, Id: clean}}},
			{What: &eventv1.Event_Lost{Lost: &eventv1.Member{Peer: clean}}},
			{What: &eventv1.Event_Sent{Sent: m}},
			{What: &eventv1.Event_Message{Message: m}},
			{What: &eventv1.Event_Dropped{Dropped: m}},
			{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: clean, Active: true}}},
			{What: &eventv1.Event_Shown{Shown: &eventv1.Shown{View: clean, Text: clean}}},
			{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{
				App: clean, Kind: clean, Fields: map[string]string{clean: clean},
			}}},
			{What: &eventv1.Event_Command{Command: &eventv1.Command{Line: clean, Error: clean}}},
			{What: &eventv1.Event_Data{Data: &eventv1.Data{Key: clean, Value: clean, By: clean}}}, {},
		} {
			e.Node, e.Seq = clean, uint64(n+1)
			r.Events = append(r.Events, record.Event{At: at, Event: e})
		}
	}
	return r
}

// hostileSpread returns a measure of delivery delays, and a measure that is derived from it, with s
// in all their texts.
func hostileSpread(s string) []record.Measure {
	samples := []record.Sample{{Peer: s, Key: s, Value: 1}, {Peer: s, Key: s, Value: record.Never}}
	spread := measure.New("spread "+s, record.Nanoseconds, samples)
	spread.Window, spread.Warnings = time.Second, []record.Warning{{Text: s}}
	return []record.Measure{spread, measure.New(spread.Name+".half", record.Unit(s), samples)}
}

// hostileGraph returns a graph with a link to a running peer, one to a dead peer, and two to no peer.
func hostileGraph(s string) record.Graph {
	return record.Graph{Name: s, Nodes: []record.GraphNode{
		{Peer: s, Component: 1, Neighbours: []int{1, 2, 3, -1}}, {Peer: "up " + s + `\`, Component: 1}, {Peer: `\N ` + s},
	}}
}

// hostileReadings returns readings, which are polled states of a peer. It uses s in each part of
// them: as a field, as a value that changes, and in place of JSON.
func hostileReadings(s string, at time.Duration) []record.Reading {
	quoted, _ := json.Marshal(s) // strings can always be encoded
	q := string(quoted)
	var out []record.Reading
	for i, value := range []string{s, "", strings.Repeat("[{", 3000), "{" + q + ":1}", "{" + q + ":[" + q + "]}"} {
		out = append(out, record.Reading{Subject: s, Peer: s, At: at + time.Duration(i)*time.Millisecond, Value: value, Lack: s})
	}
	return out
}
