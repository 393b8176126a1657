package suite

import (
	"strings"
	"testing"
)

func TestAdviceForAssignedFields(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"x = a msg json id":                                      `"json id" is passed to the command`,
		"x = a member count json id":                             `"json id" is passed to the command`,
		`x = a msg "json" id`:                                    "",
		"edition 2\nx = a msg hi json id":                        "",
		"edition 2\nx = a msg hi json 1":                         "invalid JSON path",
		"x = a msg json id\ninclude ed.lab":                      "changes the meaning of x.lab:1",
		"edition 2\nx = retry a msg hi json id until output = 1": "must end the line",
	} {
		var got string
		if s, err := Parse("x.lab", []byte(src), editionOptions("")); err != nil {
			got = err.Error()
		} else {
			got = strings.Join(s.Notes, "\n")
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", src, got, want)
		}
	}
}
