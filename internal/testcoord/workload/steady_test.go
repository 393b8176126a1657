package workload

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

func TestNodesServeASeries(t *testing.T) {
	t.Parallel()
	for _, name := range Names() {
		for _, broken := range []bool{false, true} {
			withClients(t, name, func(l *lab) {
				l.strict, l.steady = true, true
				requests := 0
				l.nodes.spoil = func(_ *shared, node string, request, answer object) {
					if node != "n1" || request["type"] == listOffsets {
						return
					}
					if requests++; broken && requests%5 == 0 {
						answer["type"], answer["code"] = "error", 13 // it may have taken effect
					}
				}
				v := l.run(name, [2]string{"rate", "20"})
				found := strings.Contains(v.Summary, "n1 did not serve 20 requests in a row") || name == "echo" && v.Result == record.CheckViolated
				if found != broken || !broken && (v.Result != record.CheckPassed || v.Warnings != nil) {
					t.Errorf("%s, broken %t: got %s", name, broken, said(v))
				}
			})
		}
	}
}
