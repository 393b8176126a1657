package interp

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
)

// measureNamed returns a measure of a run.
func measureNamed(t *testing.T, r *result, name string) record.Measure {
	t.Helper()
	i := slices.IndexFunc(r.Measures, func(m record.Measure) bool { return m.Name == name })
	if i < 0 {
		t.Fatalf("there is no measure %s in %v", name, r.Measures)
	}
	return r.Measures[i]
}

// mustPass runs a suite in which no step may fail.
func mustPass(t *testing.T, src string) (*fakeLab, *result) {
	t.Helper()
	l, r, err := runSuite(t, src, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Fatalf("error %v\n%s", err, l.out.String())
	}
	return l, r
}

// ring lets each of four peers name the next one as its role.
const ring = `peers a b c d
a become b
b become c
c become d
d become a
`

func TestGraph(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, ring+`measure whole graph status json role
expect measure whole.components max = 1
expect measure whole.path max = 2
lab kill b
lab freeze d
measure split graph role &
expect measure split.dead min = 1
expect measure split.largest max = 0.5
expect measure split.components max = 1
`, testOptions{}, nil)
	if err != nil || r.Failed != 1 || len(r.Graphs) != 2 || len(r.Measures) != 14 {
		t.Fatalf("error %v, result %+v, want 1 failed step, 2 graphs and 14 measures\n%s", err, r, l.out.String())
	}
	wantOutput(t, l, "whole.path  p50 1  p95 2  max 2  mean 1.333  of 12", "max is 2")
	if got := r.Graphs[1].Nodes; len(got) != 4 || got[1].Peer != "c" || got[2].Peer != "b" || got[2].Component != 0 {
		t.Errorf("got %+v, want a and c, and then b and d as down", got)
	}
}

func TestGraphInARepeat(t *testing.T) {
	t.Parallel()
	_, r := mustPass(t, ring+"repeat 2\n measure shape graph role\n all become $SELF\nend\n")
	if got := measureNamed(t, r, "shape.components"); got.Count != 2 || got.Min != 1 || got.Max != 4 || len(r.Graphs) != 2 {
		t.Errorf("got %s and %d graphs, want 1 component and then 4", got, len(r.Graphs))
	}
}

func TestGraphWarnsOnce(t *testing.T) {
	t.Parallel()
	l, _ := mustPass(t, ring+"d become stranger\nmeasure shape graph role\n")
	if got := strings.Count(l.out.String(), "warning: neighbours of d"); got != 1 {
		t.Errorf("got %d warnings, want one\n%s", got, l.out.String())
	}
}

func TestGapsOfManyRounds(t *testing.T) {
	t.Parallel()
	_, r := mustPass(t, ring+"a become b,zoe\nrepeat 10\n measure shape graph role\nend\n")
	const more = "later rounds have similar warnings; see their steps"
	if got := measureNamed(t, r, "shape.path").Warnings; len(got) != 4 || got[3].Text != more {
		t.Errorf("got %+v, want the gaps of three rounds, and %q", got, more)
	}
	if got := r.Steps[len(r.Steps)-1].Warnings; len(got) != 1 {
		t.Errorf("got %+v at the last step, want its gap", got)
	}
}

func TestSilenceHidesNoLinks(t *testing.T) {
	t.Parallel()
	const lines = "a become b,c\na dawdle 1h\nmeasure shape graph role\nexpect measure shape.degree max <= 1\n"
	if l, r, _ := runSuite(t, ring+lines, testOptions{}, nil); r.OK() || !strings.Contains(l.out.String(), "a did not answer when sampled") {
		t.Errorf("want a failure that names a:\n%s", l.out.String())
	}
}

// TestGraphSaysWhatIsMissing spoils the answer of a, which alone links b to the others.
func TestGraphSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		lines string
		kind  record.WarningKind
		text  string
	}{
		"silent":  {"a dawdle 1h\nmeasure shape graph role", record.Silent, "the graph omits the links of a: no answer (a: no response yet)"},
		"failing": {"a become broken\nmeasure shape graph fussy", record.Silent, "the graph omits the links of a: no answer (a: error: this command always fails)"},
		"no list": {"a become [7]\nmeasure shape graph role", record.Uncompared, "the graph omits the links of a: the answer is not a complete list (a: the list must contain names or addresses, but contains 7)"},
		"strange": {"a become d,zoe\nmeasure shape graph role", record.Unmeasured, `neighbours of a are ignored, because they do not identify exactly one peer of this run (a: it lists "zoe")`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, r := mustPass(t, ring+"b become b\n"+test.lines+"\nexpect measure shape.components min = 2\n")
			for _, m := range r.Measures {
				if len(m.Warnings) == 0 || m.Warnings[0].Kind != test.kind || !strings.HasPrefix(m.Warnings[0].Text, test.text) {
					t.Errorf("%s has the warnings %+v, want %s: %s", m.Name, m.Warnings, test.kind, test.text)
				}
			}
		})
	}
}

func TestGraphTakesNoCutAnswer(t *testing.T) {
	t.Parallel()
	long, err := command.New(app.Spec{
		Name: "role", Summary: "for tests", Example: "role",
		Run: func(_ context.Context, env *app.Env, _ app.Args) (any, error) {
			_, err := io.WriteString(env.Out, strings.Repeat("b ", 1<<20))
			return nil, err
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	onlyAtA := func(peer string) *command.Table { return pick(peer == "a", long, nil) }
	l, r, _ := runSuite(t, ring+"measure shape graph role\n", testOptions{Commands: onlyAtA}, nil)
	if got := measureNamed(t, r, "shape.degree"); got.Min != 0 || len(got.Warnings) != 1 || got.Warnings[0].Kind != record.Uncompared {
		t.Errorf("got %+v, want no links for a, and a gap\n%s", got, l.out.String())
	}
}

func TestGraphWhileAPeerDies(t *testing.T) {
	t.Parallel()
	for _, change := range []string{"kill", "freeze", "restart"} {
		_, r := mustPass(t, ring+"b dawdle 5s\nmeasure shape graph role &\nlab sleep 1s\nlab "+change+" b\n")
		if got := measureNamed(t, r, "shape.dead"); got.Count != 3 || got.Max != 1 || len(got.Warnings) != 0 {
			t.Errorf("%s: got %+v, want b as down, and no gap", change, got)
		}
	}
}

func TestGraphDuringFaults(t *testing.T) {
	t.Parallel()
	l, r := mustPass(t, ring+`parallel
  faults for 10s
    lab kill b at 0s for 10s
  end
  branch
    lab sleep 1s
    measure shape graph role
  end
end
`)
	if got := measureNamed(t, r, "shape.dead"); got.Count != 3 || got.Max != 1 {
		t.Errorf("got %+v, want b as down\n%s", got, l.out.String())
	}
}

func TestGraphWithoutAnyList(t *testing.T) {
	t.Parallel()
	for line, want := range map[string][]string{
		"measure shape graph fail":                  {"no peer has listed its neighbours", "a: error: this command always fails"},
		"measure shape graph status":                {"no peer has listed its neighbours", `select the list with "json PATH"`},
		"measure shape graph status json view":      {"no peer has listed its neighbours", "a: missing view in"},
		"all become 12D3\nmeasure shape graph role": {"none of the listed neighbours is a peer in this run", `a: it lists "12D3"`},
	} {
		l, r, err := runSuite(t, ring+line+"\n", testOptions{}, nil)
		if err != nil || r.Failed != 1 {
			t.Errorf("%s: error %v, want a failed step\n%s", line, err, l.out.String())
		}
		wantOutput(t, l, want...)
	}
}
