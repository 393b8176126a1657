package chaos

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/network"
)

func TestCutOff(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"partition a | *":                         "a",
		"partition * -> a":                        "a",
		"partition a b c | *":                     "d",
		"partition * | a b":                       "a b",
		"partition b | a":                         "b",
		"partition a | b c | d":                   "a d",
		"partition a | * on packets":              "a",
		"partition a b | c d except a c":          "a b",
		"partition a | b c except a b":            "a",
		"partition a | bootstrap":                 "",
		"partition":                               "a b c d",
		"loss 100% a -> b":                        "a",
		"loss 99% a <-> *":                        "",
		"latency 1h":                              "",
		"partition a | b c except a b except a c": "",
	} {
		r, err := network.ParseFault(text)
		if got := strings.Join(CutOff([]string{"a", "b", "c", "d"}, r), " "); err != nil || got != want {
			t.Errorf("%s: got %q and the error %v, want %q", text, got, err, want)
		}
	}
}
