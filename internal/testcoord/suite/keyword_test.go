package suite

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/testcoord/workload"
	"peerlab.example/peerlab/internal/testkit/need"
)

func TestReservedWordsNeverGrow(t *testing.T) {
	t.Parallel()
	const want = "all any always as barrier branch cleanup end except expect for group include invariant lab measure never on " +
		"others parallel param peers profile repeat retry section seed suite tags timeout wait within"
	if d := cmp.Diff(slices.Sorted(strings.FieldsSeq(want)), slices.Sorted(slices.Values(words.Reserved))); d != "" {
		t.Errorf("a new word must leave its name to suites (-want +got):\n%s", d)
	}
}

// freeWords returns all words of lines, predicates, options and settings that can also be names.
func freeWords() []string {
	all := slices.Concat(firstWords(), labVerbs(), innerWords(), invariant.Names())
	for _, name := range slices.AppendSeq(workload.Names(), maps.Keys(requestsOf)) {
		s, _ := workload.New(name) // the name is valid
		all = slices.Concat(all, []string{name}, s.Words(), requestsOf[name])
	}
	tables := predicatesTable()
	for _, table := range lineTables() {
		tables += table
	}
	for _, form := range regexp.MustCompile("(?m)^\\| `.*?` \\|").FindAllString(tables, -1) {
		all = append(all, regexp.MustCompile(`\b[a-z]{2,}\b`).FindAllString(form, -1)...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(word string) bool { return words.NewNames().WhyReserved(word) != "" })
}

// shape returns the peers of a suite, and the kinds of its steps.
func shape(s *Suite) string {
	var kindsOf func(steps []*Step) string
	kindsOf = func(steps []*Step) string {
		return strings.Join(phrase.Each(steps, func(s *Step) string { return string(s.Kind) + "(" + kindsOf(s.Body) + ")" }), " ")
	}
	return strings.Join(s.Peers, ",") + ": " + kindsOf(s.Steps)
}

// usesOfName has steps of all kinds for the peer NAME.
const usesOfName = "NAME init\n! NAME fail\n? NAME within 1s noop\n[linux] NAME noop &\nwait\nretry NAME noop\n" +
	"x = NAME member count\nNAME echo $x\nNAME $x\nexpect NAME members alive = 1\nlab partition NAME | zoe\n" +
	"lab stop NAME\nlab restart NAME\nrepeat 2\nNAME noop\nend\n"

// suitesWithName returns suites that use NAME in each way.
func suitesWithName() []string {
	const service, server = "program ./service $COORDINATOR\n", "program ./server $PORT\ncommand get key = client\n"
	return []string{
		"peers NAME zoe\n" + usesOfName,
		"group NAME = yan\n" + usesOfName,
		"include peers.lab\n" + usesOfName,
		"peers NAME zoe\ninclude steps.lab\n",
		"include steps.lab\n",
		"zoe,NAME init\n" + usesOfName,
		"lab kill NAME\n" + usesOfName,
		usesOfName,
		"NAME within 5s init\n",
		"NAME !zoe init\n",
		"d = 1s\nNAME sleep $d &\n",
		"param c = init\nNAME $c\n",
		"NAME = 1\nNAME = zoe member count\nexpect $NAME = 1\n",
		"param NAME = 1\nzoe echo $NAME\n",
		"repeat 3 as NAME\nzoe echo $NAME\nend\n",
		"c = init\nNAME $c\n",
		"c = init\nNAMEx $c\n",
		service + "NAME rebuild\n",
		service + "NAME rebuild\nzoe init\n",
		service + "NAME rebuild all 5\nNAME within 1s status &\n",
		service + "quentin init\nNAME rebuild\n! NAME fail\n",
		service + "! NAME rebuild\n",
		service + "NAME rebuild\ngroup both = NAME zoe\nboth init\n",
		service + "include rebuild.lab\nzoe init\n",
		service + "peers NAME\nNAME rebuild\n",
		server + "NAME get colour\n",
		"program ./node\nNAME call read\n",
	}
}

// isAmbiguous reports whether a word may be refused as an undeclared name. That depends only on lists
// that never grow.
func isAmbiguous(word, src string) bool {
	unchecked := strings.HasPrefix(src, "c = ") || strings.Contains(src, "$COORDINATOR")
	old := slices.Contains(asOldAsProgram, word) && (unchecked || strings.HasPrefix(src, "program "))
	typo := unchecked && phrase.Nearest(word, slices.Concat(words.Reserved, asOldAsProgram)) != ""
	isCommand := word == "metrics" || word == "echo"
	return !strings.Contains(src, "peers NAME") && (old || typo || unchecked && isCommand)
}

// TestWordsTakeNoNames checks that a suite means the same with any word of the language as with a
// plain name. The words come from the parser's tables, so it also covers each new one.
func TestWordsTakeNoNames(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	commands, free := table(), freeWords()
	for _, src := range suitesWithName() {
		read := func(name string) (string, error) {
			named := strings.NewReplacer("NAME", name).Replace
			files := reader(map[string]string{
				"peers.lab": named("peers NAME zoe\n"), "steps.lab": named(usesOfName), "rebuild.lab": named("NAME rebuild\n"),
			})
			s, err := Parse("a.lab", []byte(named(src)), Options{Table: commands, Runners: runners, Read: files})
			if err != nil {
				return "", err
			}
			return shape(s), nil
		}
		plain, err := read("xavier")
		if err != nil {
			t.Fatal(err)
		}
		for _, word := range free {
			invalidVariable := strings.Contains(word, "-") && strings.Contains(src, "$NAME")
			if invalidVariable || isAmbiguous(word, src) {
				continue
			}
			if got, err := read(word); err != nil || got != strings.ReplaceAll(plain, "xavier", word) {
				t.Errorf("%s in %q: got %q, %v; want it like %q", word, src, got, err, plain)
			}
		}
	}
}

// TestKeywordsKeepTheirLines is the other direction: in a suite for a service, no keyword becomes a peer.
// If it fails for a new keyword, set lineKind.matchesForm.
func TestKeywordsKeepTheirLines(t *testing.T) {
	t.Parallel()
	p := &parser{Options: Options{Table: table()}, suite: &Suite{Program: &program.Spec{Kind: program.Service}}}
	p.Names = words.NewNames()
	for word, k := range kinds {
		l := p.peek(words.Line{Src: k.example})
		isFree := !words.IsReserved(word) && !slices.Contains(asOldAsProgram, word)
		if isFree && word != "after" && (k.example == "" || p.mayBeStep(k, l)) { // "after" is only for blocks
			t.Errorf("%s: the example %q is read as a step", word, k.example)
		}
	}
}

// TestImageOrPeer checks lines that have the form of both.
func TestImageOrPeer(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ runner, src, peers string }{
		{"process", "image app\nweb init", "image web"},
		{"process", "image service\nweb init", "web"},
		{"process", "image app:1\nweb init", "web"},
		{"process", "image app\nstopsignal int\nweb init", "web"},
		{"process", "image app\nready echo ok\nweb init", "web"},
		{"process", "image app\ninvariant views-agree\npeers web", "web"},
		{"process", "stopsignal int\nimage app\nweb init", "web"},
		{"process", "param name = app\nimage $name\nweb init", "web"},
		{"docker", "image app\nweb init", "web"},
		{"docker", "image rebuild\nweb init\nimage status", "image web"},
	} {
		s, err := parseFor(tt.runner, "program ./service $COORDINATOR\n"+tt.src)
		if err != nil {
			t.Errorf("%q with %s: %v", tt.src, tt.runner, err)
		} else if got := strings.Join(s.Peers, " "); got != tt.peers {
			t.Errorf("%q with %s: got the peers %q, want %q", tt.src, tt.runner, got, tt.peers)
		}
	}
}

func TestKeywordOrName(t *testing.T) {
	t.Parallel()
	const service = "program ./service $COORDINATOR\n"
	for src, want := range map[string]string{
		"program init\n":                                   "program: command()",
		"program ./init\npeers a\n":                        "a: ",
		"program redis-server\nready true\na = 1\n":        ": command()",
		"program sleep 1h\n\n# the peers\npeers a\n":       "a: ",
		"program ./a\nready redis-cli ping\nready = 1\n":   ": command()",
		"program ./a\ncommand get = b\nenv get\n":          "env: command()",
		"for = 1s\nrepeat 2\nfor = 2s\nend\na init\n":      "a: command() repeat(command()) command()",
		"env A = b\nenv init\n":                            "env: command()",
		"a init\nsometimes a event lost\n":                 "a: command() sometimes()",
		"w = a\na init\nsometimes $w event lost\n":         "a: command() command() sometimes()",
		service + "ready echo ok\ncommand echo = b\na b\n": "a: command()",
	} {
		if s, err := parse("a.lab", src); err != nil {
			t.Errorf("%q: %v", src, err)
		} else if got := shape(s); got != want {
			t.Errorf("%q: got %q, want %q", src, got, want)
		}
	}
	for src, want := range map[string]string{
		"a init\nready redis-cli ping\n":      "must come before the first step",
		service + "a init\nenv A = b\n":       "must come before the first step",
		service + "a init\nkill a\n":          `missing "lab" before "kill"`,
		service + "chaos kill for 1s\n":       `missing "lab" before "chaos"`,
		service + "chaos for 1s\n":            `missing "lab" before "chaos"`,
		"peers ready\nready redis-cli ping\n": `"ready" is a peer or group in this suite`,
	} {
		if _, err := parse("a.lab", src); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", src, err, want)
		}
	}
}

// TestToolsKeepNames checks the prompt and Format with peers that are named like keywords.
func TestToolsKeepNames(t *testing.T) {
	t.Parallel()
	for _, word := range slices.DeleteFunc(firstWords(), words.IsReserved) {
		s, err := parse("a.lab", "peers zoe "+word+"\n")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.ParseMore(word + " init"); err != nil || s.Unfinished(word+" init") || s.Unfinished(word+" = 1") {
			t.Errorf("the prompt does not take %s as a name: %v", word, err)
		}
		plain := strings.Repeat("x", len(word))
		for _, src := range []string{"peers zoe NAME\nNAME noop\n", "zoe init\nNAME init\n"} {
			want := strings.ReplaceAll(string(Format([]byte(strings.ReplaceAll(src, "NAME", plain)))), plain, word)
			if got := string(Format([]byte(strings.ReplaceAll(src, "NAME", word)))); got != want {
				t.Errorf("formatted %q, want %q", got, want)
			}
		}
	}
}

// TestKindsOfRecordAreKeywords checks the kinds that readers of a record look for.
func TestKindsOfRecordAreKeywords(t *testing.T) {
	t.Parallel()
	for _, k := range []record.StepKind{
		record.ExpectStep, record.FaultsStep, record.LabStep, record.RetryStep, record.SometimesStep, record.WorkloadStep,
	} {
		if !isLineKeyword(string(k)) {
			t.Errorf("no line begins with %q", k)
		}
	}
}
