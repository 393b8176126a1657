package report

import (
	"bytes"
	"encoding/xml"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestNamesInJUnitAreUnique checks the pairs of class and name by which CI tools know a test.
func TestNamesInJUnitAreUnique(t *testing.T) {
	t.Parallel()
	steps := []record.Step{
		{Line: 3, Text: "all init"}, {Line: 3, Text: "all init", File: "lib/common.lab"}, {Line: 3, Text: "all init", File: "lib/common.lab"},
		{Line: 9, Text: "all init", Section: "again"},
	}
	run := func(title string) *record.Run {
		return &record.Run{Suite: "chat", Title: title, Steps: steps, Problems: []record.Problem{{Text: "bob died"}, {Text: "bob died"}}}
	}
	single := []string{
		"chat/3: all init", "chat/common.lab:3: all init", "chat/common.lab:3: all init (2)", "again/9: all init", "chat/bob died", "chat/bob died (2)",
	}
	for _, tt := range []struct {
		runs []*record.Run
		want []string
	}{
		{[]*record.Run{run("")}, single},
		{[]*record.Run{run("chat, round 2"), run("chat_2, round 2")}, []string{
			"chat, round 2/3: all init", "chat, round 2/common.lab:3: all init", "chat, round 2/common.lab:3: all init (2)",
			"chat, round 2: again/9: all init", "chat, round 2/bob died", "chat, round 2/bob died (2)",
			"chat_2, round 2/3: all init", "chat_2, round 2/common.lab:3: all init", "chat_2, round 2/common.lab:3: all init (2)",
			"chat_2, round 2: again/9: all init", "chat_2, round 2/bob died", "chat_2, round 2/bob died (2)",
		}},
	} {
		var out bytes.Buffer
		var file struct {
			Cases []struct {
				Class string `xml:"classname,attr"`
				Name  string `xml:"name,attr"`
			} `xml:"testsuite>testcase"`
		}
		if err := WriteJUnit(&out, tt.runs...); err != nil {
			t.Fatal(err)
		}
		if err := xml.Unmarshal(out.Bytes(), &file); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, c := range file.Cases {
			got = append(got, c.Class+"/"+c.Name)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("got  %q\nwant %q", got, tt.want)
		}
	}
}
