package interp

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file has the columns of testdata/checks.md, and writes the suite of a cell.

// scenario is what happens to a check. A run has two rounds, in which each peer shows the sign of the check or
// not. The second begins in the middle of a check that takes time, and otherwise before the check.
type scenario struct {
	// first and second are what carol does in the rounds. alice and bob are right in both, unless nobody has data.
	first, second fate
	// set is the form of a line that puts a marked word into a variable, or "".
	set string
	// twice uses the check once more, after the first round.
	twice bool
	// moves is how often values change, or 0. It applies to wrong values, and to those on which peers must agree.
	moves time.Duration
	// slow makes each command take slowClient. If recovers is set, carol is wrong only for wrongFor.
	slow, recovers bool
	// strict adds that line to the header.
	strict bool
}

const slowClient, wrongFor = 150 * time.Millisecond, 3 * time.Second

// fate is what carol does in a round. Unless it is isRight, she also goes wrong, as far as she still can.
type fate string

const (
	isRight     fate = "is right"
	isWrong     fate = "is wrong"
	hangs       fate = "hangs"
	isKilled    fate = "is killed"
	hasNoData   fate = "has no data"
	nobodyHas   fate = "has no data, like all others"
	losesEvents fate = "is wrong, and loses events"
	// With these, she still logs events.
	givesErrors  fate = "is wrong, and her commands fail"
	givesNothing fate = "is wrong, and her commands hang"
)

const inParams, inVariables = "param %s = %s", "%s = %s"

// columns are the ways in which a run can be bad. All but "second" have two cells.
var columns = []struct {
	name  string
	cells []scenario
}{
	{"wrong", earlyAndLate(isWrong)},
	{"silent", earlyAndLate(hangs)},
	{"dead", earlyAndLate(isKilled)},
	{"no data", []scenario{{first: nobodyHas, second: nobodyHas}, {first: hasNoData, second: hasNoData}}},
	{"lost", earlyAndLate(losesEvents)},
	{"variable", []scenario{
		{first: isWrong, second: isWrong, set: inParams}, {first: isWrong, second: isWrong, set: inVariables},
	}},
	{"second", []scenario{{first: isRight, second: isWrong, twice: true}}},
	{"moving", []scenario{
		{first: isRight, second: isWrong, moves: slowly}, {first: isRight, second: isWrong, moves: quickly},
	}},
	{"slow", []scenario{
		{first: isWrong, second: isWrong, slow: true}, {first: isRight, second: isWrong, slow: true, recovers: true},
	}},
}

// Samples see each value that moves slowly, and few of those that move quickly.
const slowly, quickly = 300 * time.Millisecond, time.Millisecond

func earlyAndLate(f fate) []scenario {
	return []scenario{{first: f, second: f}, {first: isRight, second: f}}
}

// goodRuns must pass, unless the parser rejects the check in the bad run, too. So no cell fails merely because
// of its suite.
var goodRuns = []scenario{
	{first: isRight, second: isRight},
	{first: isRight, second: isRight, set: inParams},
	{first: isRight, second: isRight, set: inVariables},
	{first: isRight, second: isRight, twice: true},
	{first: isRight, second: isRight, moves: slowly},
	{first: isRight, second: isRight, moves: quickly},
	{first: isRight, second: isRight, slow: true},
}

// play is the suite of a cell, with what happens outside of it.
type play struct {
	check
	scenario
	lines []string
	// checked has the numbers of the lines of the check, for each use that the cell is about.
	checked [][]int
	cues    map[string]func(*stage) // by the title of their section
}

var marked = regexp.MustCompile(`\[(.+?)\]`)

// title returns the line of a check as the table has it.
func (c check) title() string {
	prefix := pick(c.client == "", "", "client / ") + pick(c.defect == "", "", c.defect+" / ")
	return prefix + strings.ReplaceAll(marked.ReplaceAllString(c.line, "$1"), "#", "")
}

// playOf returns the play of a cell. It uses a variable for each marked word that may be one. If none may, it uses
// them for all.
func playOf(c check, s scenario) *play {
	var allowed, all []int
	for i := range marked.FindAllString(pick(s.set == "", "", c.line), -1) {
		if _, err := newPlay(c, s, []int{i}).parse(); err == nil {
			allowed = append(allowed, i)
		}
		all = append(all, i)
	}
	return newPlay(c, s, pick(allowed == nil, all, allowed))
}

// newPlay returns a play in which the marked words with some indexes are variables.
func newPlay(c check, s scenario, variables []int) *play {
	p := &play{check: c, scenario: s, cues: map[string]func(*stage){}}
	peers := "peers alice bob carol" + pick(c.client == "", "", " "+idleServer)
	p.add(peers, "group trio = alice bob carol", pick(s.strict, "strict", ""))
	p.add(strings.Split(c.header, "\n")...)
	if c.client != "" {
		p.add("program server", "command unused = true", "for trio", "client driver "+c.client, "end")
	}
	i := -1
	p.line = marked.ReplaceAllStringFunc(c.line, func(word string) string {
		i++
		name, word := fmt.Sprint("v", i), strings.Trim(word, "[]")
		if !slices.Contains(variables, i) {
			return word
		}
		p.add(fmt.Sprintf(s.set, name, word))
		return "${" + name + "}"
	})
	if c.span == theRun {
		for range pick(s.twice, 2, 1) {
			p.checked = append(p.checked, p.use(""))
		}
	}
	p.round(1, s.first)
	if s.twice && c.span != theRun {
		p.use("")
	}
	switch {
	case c.span == theRun:
		p.add("lab sleep 400ms")
		p.round(2, s.second)
		p.add("lab sleep 400ms")
	case c.span == aSecond:
		p.checked = append(p.checked, p.use(" &"))
		p.add("lab sleep 300ms")
		p.round(2, s.second)
	default:
		p.round(2, s.second)
		p.checked = append(p.checked, p.use(""))
	}
	return p
}

func (p *play) parse() (*suite.Suite, error) {
	return suite.Parse("test.lab", []byte(strings.Join(p.lines, "\n")), suite.Options{Table: actorTable(nil), Runners: runners})
}

func (p *play) add(lines ...string) { p.lines = append(p.lines, lines...) }

// numbered replaces # by a number that no other line has.
func (p *play) numbered(line string) string {
	return strings.ReplaceAll(line, "#", strconv.Itoa(len(p.lines)))
}

// use adds the check, and returns the numbers of its lines.
func (p *play) use(end string) (numbers []int) {
	lines := strings.Split(p.numbered(p.line), " / ")
	last := len(lines) - 1
	lines[pick(lines[last] == "end", 0, last)] += end // a block has its "&" in the first line
	for _, line := range lines {
		p.add(line)
		numbers = append(numbers, len(p.lines))
	}
	return numbers
}

// state returns the state of a peer that begins to show the sign, or not to show it.
func (p *play) state(yes bool) *actorState {
	agrees := strings.Contains(p.line, "agree on")
	return &actorState{yes: yes, since: time.Now(), moves: pick(agrees || !yes, p.moves, 0)}
}

// round adds the lines of a round, and its cue.
func (p *play) round(n int, f fate) {
	having := pick(f == hasNoData, trio[:2], trio)
	if f == nobodyHas {
		having = nil
	}
	if f == isKilled && !slices.Contains(p.lines, "lab kill carol") {
		p.add("lab kill carol")
	}
	title, shows := fmt.Sprintf("round %d: carol %s", n, f), pick(f == isRight, p.right, p.wrong)
	p.add(fmt.Sprintf("section %q", title), "lab sleep 100ms")
	p.cues[title] = func(st *stage) {
		if st.actors["carol"].hangs.Store(f == hangs); f == losesEvents {
			st.actors["carol"].loseEvents()
		}
		for i, name := range having {
			a, yes := st.actors[name], shows[i] == 'y'
			if a.state.Store(p.state(yes)); p.show != nil {
				p.show(a, yes, n)
			}
		}
		if st.actors["carol"].mute.Store(f == givesNothing); f == givesErrors {
			st.actors["carol"].fails.Store(true)
		}
		if st.slow.Store(p.slow); p.recovers && f == isWrong {
			time.AfterFunc(wrongFor, func() { st.actors["carol"].state.Store(p.state(p.right[2] == 'y')) })
		}
	}
	for _, name := range pick(f == hangs || f == isKilled || f == givesErrors || f == givesNothing, trio[:2], having) {
		for _, line := range p.commands {
			p.add(name + " " + p.numbered(line))
		}
	}
}
