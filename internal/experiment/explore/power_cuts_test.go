package explore

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// searching makes a config search a text. The line "lab chaos" must be the fourth, as chaotic expects.
func searching(t *testing.T, cfg *Config, src string, opt suite.Options) {
	t.Helper()
	can := []suite.Ability{suite.CanKill, suite.CanRestart, suite.CanCutPower}
	opt.Table, opt.Runners, opt.Runner = commands(t), []suite.Runner{{Name: "sim", Can: can}}, "sim"
	s, err := suite.Parse("small.lab", []byte(src), opt)
	if err != nil {
		t.Fatal(err)
	}
	cfg.Suite, cfg.Spec.Sources = s, s.Sources
}

// TestNeedsPowerCuts checks that a written suite asks for power cuts unless it has failed without them.
func TestNeedsPowerCuts(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ lostWrite, unshrunk, want bool }{
		"any kill":   {},
		"lost write": {lostWrite: true, want: true},
		"not known":  {unshrunk: true, want: true},
	} {
		cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
		searching(t, &cfg, small, suite.Options{})
		if tt.unshrunk {
			cfg.Shrink = 0
		}
		run := cfg.Run
		cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
			if tt.lostWrite && (spec.ProcessKills || bytes.Contains(spec.Sources[0], []byte(" process "))) {
				return passed(), nil
			}
			return run(ctx, spec)
		}
		file := onlyGroup(t, cfg).Shrunk.File
		if got := bytes.Contains(file, []byte(suite.NeedsPowerCuts)); got != tt.want {
			t.Errorf("%s: got a line \"needs\": %t, want %t, in:\n%s", name, got, tt.want, file)
		}
	}
}

// TestWrittenSuiteKeepsSettings reads a written suite without the flags of its search.
func TestWrittenSuiteKeepsSettings(t *testing.T) {
	t.Parallel()
	const src = "seed 99\nparam text = hello\ninclude peers.lab\nlab chaos kill for 20s &\nalice msg $text\n"
	include := func(string) ([]byte, error) { return []byte("param n = 1\npeers alice bob carol p[1..$n]"), nil }
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
	searching(t, &cfg, src, suite.Options{Read: include, Params: map[string]string{"text": "costs $5", "n": "2"}})

	searching(t, &cfg, string(onlyGroup(t, cfg).Shrunk.File), suite.Options{Read: include})
	s := cfg.Suite
	if got := strings.Join(s.Peers, " "); s.Seed != 1 || got != "alice bob carol p1 p2" || s.Params[1].Value != "costs $5" {
		t.Errorf("got the seed %d, the peers %s and the params %v from:\n%s", s.Seed, got, s.Params, s.Sources[0])
	}
}

func TestWrittenSuiteStaysStrict(t *testing.T) {
	t.Parallel()
	const src = "strict\npeers alice bob carol\n\nlab chaos kill for 20s &\nalice msg hello\n"
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
	searching(t, &cfg, src, suite.Options{})

	searching(t, &cfg, string(onlyGroup(t, cfg).Shrunk.File), suite.Options{})
	if !cfg.Suite.Strict {
		t.Errorf("the suite is not strict:\n%s", cfg.Suite.Sources[0])
	}
}
