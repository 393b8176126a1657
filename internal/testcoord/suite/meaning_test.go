package suite

import (
	"strings"
	"testing"
)

func TestTagsWithCommas(t *testing.T) {
	t.Parallel()
	s, err := parse("x.lab", "tags slow,nat, big\npeers alice\n")
	if err != nil || strings.Join(s.Tags, " ") != "slow nat big" {
		t.Errorf("got %+v and the error %v, want three tags", s, err)
	}
}

func TestWordsAfterWholeValue(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		`json role != "a" and "b"`, "json term != 1 and 2", `never 1s output = "a" by bob`, "never 1s output ~ /a/ /b/",
	} {
		if _, err := parse("x.lab", "alice status\nexpect alice "+line); err == nil || !strings.Contains(err.Error(), "is read as text") {
			t.Errorf("%s: got the error %v", line, err)
		}
	}
}
