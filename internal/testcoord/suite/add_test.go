package suite

import (
	"fmt"
	"strings"
	"testing"
)

func TestAddMistakes(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"peers alice\nbob init\nlab add bob": `unknown peer "bob"`,
		"bob init\nlab add bob":              `peer "bob" already exists`,
		"peers alice\nlab add all":           "reserved word",
		"peers alice\nn = bob\nlab add $n":   "the only variables allowed are params",
	} {
		if _, err := parse("a.lab", src); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", src, err, want)
		}
	}
}
