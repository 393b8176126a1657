package workload

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// TestExcusesAreNoEvidence begins a fault and a defect in the middle of a strict workload.
func TestExcusesAreNoEvidence(t *testing.T) {
	t.Parallel()
	refuse := func(answer object) { answer["type"], answer["code"] = "error", 11 }
	forget := func(answer object) { answer["value"] = []int{} }
	const severe, mild = "partition db | n2", "hangup 1%"
	for _, test := range []struct {
		fault, request, nodes string
		spoil                 func(answer object)
		result                record.Result
		want                  string
	}{
		{mild, "add", "n", refuse, record.CheckViolated, "no peer has recovered"},
		{severe, "add", "n", refuse, record.Undecided, "no peer served the final requests"},
		{severe, "read", "n", refuse, record.Undecided, "no final read succeeded"},
		{mild, "read", "n", forget, record.CheckViolated, "lost"},
		{severe, "read", "n", forget, record.Undecided, "may be blocking them"},
		{severe, "read", "n1", refuse, record.CheckPassed, `no answer from n1 (excused by "partition db | n2")`},
	} {
		withClients(t, "g-set", func(l *lab) {
			l.strict = true
			time.AfterFunc(2*time.Second, func() { l.fault(test.fault) })
			l.nodes.spoil = change(test.request, func(node string, _, answer object) {
				if l.Now() > 2*time.Second && strings.HasPrefix(node, test.nodes) {
					test.spoil(answer)
				}
			})
			if v := l.run("g-set"); v.Result != test.result || !strings.Contains(v.Summary+v.Basis, test.want) {
				t.Errorf("%+v: got %s", test, said(v))
			}
		})
	}
}

// TestUnrelatedFaultLeavesAWorkloadInconclusive keeps chaos that outlasts a workload from failing a search.
func TestUnrelatedFaultLeavesAWorkloadInconclusive(t *testing.T) {
	t.Parallel()
	withClients(t, "txn-list-append", func(l *lab) {
		l.strict = true
		l.fault("partition db | n2")
		if v := l.run("txn-list-append", [2]string{"consistency-models", "linearizable"}); v.Result != record.Inconclusive {
			t.Errorf("got %s", said(v))
		}
	})
}

func TestTransactionsNeedACommittedWrite(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		likeMaelstrom, faulty bool
		want                  record.Result
	}{{false, false, record.CheckViolated}, {false, true, record.Inconclusive}, {true, false, record.CheckPassed}} {
		withClients(t, "txn-list-append", func(l *lab) {
			l.wire.Lenient, l.viaClients = !test.likeMaelstrom, !test.likeMaelstrom
			if test.faulty {
				l.fault("partition db | n2")
			}
			l.nodes.spoil = func(s *shared, _ string, request, answer object) {
				if strings.Contains(fmt.Sprint(request["txn"]), "append") {
					clear(s.keys)
					answer["type"], answer["code"], answer["text"] = "error", 11, "bad INSERT"
					delete(answer, "txn")
				}
			}
			v := l.run("txn-list-append")
			if v.Result != test.want || !test.likeMaelstrom && !strings.Contains(fmt.Sprint(v.Details), "bad INSERT") {
				t.Errorf("%+v: got %s", test, said(v))
			}
		})
	}
}

func TestQueuedRequestsDoNotOverlap(t *testing.T) {
	t.Parallel()
	sent := func(peer string, start, end int) *operation {
		o := &operation{startSeq: start, endSeq: end, exchange: maelstrom.Exchange{Request: start, Answer: end}}
		o.Peer = peer
		return o
	}
	h := &history{Job: Job{Peers: []string{"c1", "c2"}}, demands: demands{overlap: true}}
	w := &transactions{nodeRun: &nodeRun{history: h}}
	for name, test := range map[string]struct {
		second *operation
		want   int
	}{
		"answered in order":     {sent("c1", 2, 5), 0},
		"answered out of order": {sent("c1", 2, 3), 1},
		"at another client":     {sent("c2", 2, 5), 1},
		"later":                 {sent("c2", 5, 6), 0},
	} {
		if got := w.countOverlaps([]*operation{sent("c1", 1, 4), test.second}).Overlapping; got != test.want {
			t.Errorf("%s: got %d overlaps, want %d", name, got, test.want)
		}
	}
}
