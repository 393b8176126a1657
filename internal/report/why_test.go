package report

import (
	"bytes"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestReportsExplainFailures checks that the page and the reports for CI show the cause of a
// failure and the active faults.
func TestReportsExplainFailures(t *testing.T) {
	t.Parallel()
	why := record.Explanation{Causes: []string{"carol was killed at 3.00 s"}, Faults: []string{"kill carol, since 3.00 s"}}
	r := &record.Run{Suite: "why", Steps: []record.Step{{Line: 4, Text: "expect alice members alive = 3", Status: record.Failed, CheckResult: record.CheckResult{Err: "not within 5s"}, Explanation: why}}}
	var page, junit, tap bytes.Buffer
	for _, err := range []error{WritePage(&page, r), WriteJUnit(&junit, r), WriteTAP(&tap, r)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	_, card, _ := strings.Cut(page.String(), `<section class="first"`)
	card, _, _ = strings.Cut(card, "</section>")
	for got, want := range map[string][]string{
		card:           {"carol was killed at 3.00 s", "Faults before it:", "kill carol, since 3.00 s"},
		junit.String(): {"cause   carol was killed at 3.00 s", "fault   kill carol, since 3.00 s"},
		tap.String():   {"cause   carol was killed at 3.00 s", "fault   kill carol, since 3.00 s"},
	} {
		for _, w := range want {
			if !strings.Contains(got, w) {
				t.Errorf("%q is missing in\n%s", w, got)
			}
		}
	}
}
