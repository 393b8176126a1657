package suite

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/testkit/need"
)

const (
	setLine      = `workload set add echo read noop `
	registerLine = `workload register read "echo $KEY" write "shout $KEY $VALUE" `
)

// placesOfName has lines that select the peer or group NAME after a keyword.
var placesOfName = []string{
	setLine + "at NAME",
	setLine + "at NAME for 1s",
	setLine + "at NAME zoe rate 5 serving any",
	setLine + "at zoe,NAME for 1s",
	setLine + "at zoe NAME",
	setLine + "at all !NAME for 1s",
	registerLine + "at NAME for 1s",
	"lab chaos kill at NAME,zoe for 1s",
	"lab chaos kill for 1s at NAME",
	"lab churn up 1s down 1s at NAME for 1s",
	"lab clock NAME +5s for 1s",
	"lab disk NAME full for 1s",
	"lab freeze NAME for 1s",
	"lab kill NAME for 1s",
	"lab kill zoe NAME",
	"lab move NAME",
	"lab restart NAME as new",
	"lab stall NAME for 1s",
	"lab stop NAME for 1s",
	"lab freeze all\nlab thaw NAME",
	"lab loss 10% NAME -> zoe for 1s",
	"faults for 5s\nlab kill NAME at 1s for 1s\nend",
	"behind home NAME\nlab router NAME forget",
	"link NAME latency 5ms",
	"link NAME <-> zoe latency 5ms",
	"for NAME\nenv A = b\nend",
	"for zoe\nafter NAME\nend",
	"retry NAME within 1s noop",
	"expect NAME within 1s event joined",
	"expect at least 1 of NAME answer noop = 1",
	"invariant NAME answer noop = 1",
	"sometimes NAME event lost",
	"measure m from sent to message at others by NAME within 1s",
}

// selections returns the peers that steps and their options select.
func selections(steps []*Step) (text string) {
	for _, s := range steps {
		if s.Peers != nil {
			text += fmt.Sprint(s.Peers.V)
		}
		if action := reflect.Indirect(reflect.ValueOf(s.Action)); action.Kind() == reflect.Struct {
			for field, value := range action.Fields() {
				if field.Type == reflect.TypeFor[words.Value[words.Peers]]() {
					text += fmt.Sprint(value.FieldByName("V"))
				}
			}
		}
		text += selections(s.Body)
	}
	return text
}

// TestWordsAreNamesInsideLines checks that each keyword, option and setting selects the same peers
// as a plain name does.
func TestWordsAreNamesInsideLines(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	opt, free := Options{Table: table(), Runners: runners}, freeWords()
	for _, header := range []string{"peers NAME zoe\n", "peers yan zoe\ngroup NAME = yan\n"} {
		for _, lines := range placesOfName {
			read := func(name string) (string, error) {
				s, err := Parse("a.lab", []byte(strings.ReplaceAll(header+lines, "NAME", name)), opt)
				if err != nil {
					return "", err
				}
				return shape(s) + selections(s.Steps), nil
			}
			plain, err := read("xavier")
			if err != nil {
				t.Error(err)
				continue
			}
			for _, word := range free {
				if strings.Contains("\n"+lines, "\n"+word+" ") { // the name takes this line from its keyword
					continue
				}
				if word == "once" && strings.HasPrefix(lines, "lab chaos") { // "at once" is always the option
					continue
				}
				if got, err := read(word); err != nil || got != strings.ReplaceAll(plain, "xavier", word) {
					t.Errorf("%s in %q: got %q, %v; want it like %q", word, header+lines, got, err, plain)
				}
			}
		}
	}
}

func TestEachKeywordWithPeersHasAPlace(t *testing.T) {
	t.Parallel()
	all := "\n" + strings.Join(placesOfName, "\n")
	namesPeers := func(r docRow) bool { return strings.Contains(r.line, "WHO") || strings.Contains(r.line, "PEER") }
	for prefix, of := range map[string]map[string]*lineKind{"": kinds, "lab": labKinds} {
		for word, k := range of {
			keyword := strings.TrimSpace(prefix + " " + word)
			if slices.ContainsFunc(k.rows, namesPeers) && !strings.Contains(all, "\n"+keyword+" ") {
				t.Errorf("add a line with %q to placesOfName", keyword)
			}
		}
	}
}

func TestSettingWithItsValueEndsThePeers(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]string{
		"at serving serving any":         "[serving] any",
		"at zoe serving any":             "[zoe] any",
		"at zoe serving all":             "[zoe] all",
		"at zoe serving for 1s":          "[zoe serving] all",
		"at zoe serving rate rate 5":     "[zoe serving rate] all",
		"at zoe serving serving any":     "[zoe serving] any",
		"at zoe missing zoe serving any": "[zoe] any",
	} {
		s, err := parse("a.lab", "peers zoe serving rate missing\n"+setLine+options)
		if err != nil {
			t.Fatal(err)
		}
		w := s.Steps[0].Action.(*CommandWorkload)
		if got := fmt.Sprintf("%v %s", w.At.V.Names, w.Jobs.V[0].Serving); got != want {
			t.Errorf("%s: got %s, want %s", options, got, want)
		}
	}
}

// TestLimitOrPeer checks a line that is both a header line and a possible command of a service.
func TestLimitOrPeer(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"peers limit\nlimit memory 5MB":       "limit: command()",
		"group limit = zoe\nlimit memory 5MB": "zoe: command()",
		"zoe init\nlimit memory 5MB":          "zoe,limit: command() command()",
		"peers limit\nlimit cpus 4":           "limit: command()",
		"limit cpus 4\nzoe init":              "limit,zoe: command() command()",
		"limit cpus 4\npeers zoe\nzoe init":   "zoe: command()",
		"peers zoe\nlimit cpus 4\nzoe init":   "zoe: command()",
		"limit memory 5MB\nzoe init":          "zoe: command()",
	} {
		if s, err := parse("a.lab", "program ./service $COORDINATOR\n"+src); err != nil {
			t.Errorf("%q: %v", src, err)
		} else if got := shape(s); got != want {
			t.Errorf("%q: got %q, want %q", src, got, want)
		}
	}
}
