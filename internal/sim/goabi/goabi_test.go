package goabi

import (
	"os"
	"strings"
	"testing"
)

func TestSupports(t *testing.T) {
	t.Parallel()
	oldest := Releases[0][:strings.LastIndex(Releases[0], ".")]
	for release, want := range map[string]bool{
		Releases[len(Releases)-1]:  true,
		oldest + ".99":             true,
		oldest + "rc1":             true,
		oldest + ".1-X:simd":       true,
		oldest + ".1 (Vendor 1-2)": true,
		oldest + "0.1":             false,
		"go1.20.1":                 false,
		"go1.99-devel_0a1b":        false,
		"":                         false,
	} {
		if got := Supports(release); got != want {
			t.Errorf("Supports(%q): got %t, want %t", release, got, want)
		}
	}
}

func TestReadmeNamesTheVersions(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../README.md")
	if err != nil || !strings.Contains(string(text), versions()) {
		t.Errorf("README.md must say %q (error %v)", versions(), err)
	}
}
