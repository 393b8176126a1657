package crew

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

func TestFirstFailedTestNamesTheKind(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		output string
		want   record.FailureKind
	}{
		{"--- FAIL: TestV2 (0.01s)\n    --- FAIL: TestV2/port_4711 (0.00s)\n--- FAIL: TestB (0.00s)", "failed-test-testv2"},
		{"connection refused\n--- FAIL: TestA (0.00s)", "failed-test-testa"},
		{"\x1b[31mFAILED\x1b[0m a.py::\x1b[1mTestQ::test_two[a b]\x1b[0m - assert 1 == 2", "failed-test-a-py-testq-test-two"},
		{"ERROR a.py::test_fixture - OSError: x", "failed-test-a-py-test-fixture"},
		{"not ok 1 - later # TODO\n    not ok 1 - keeps job \\#1\nnot ok 2 - queue", "failed-test-keeps-job-1"},
		{`not ok 7 reads "k93" # time=3ms`, "failed-test-reads"},
		{"ok 1\r\nnot ok 2\r\n", "failed-test-2"},
		{"not ok\nERROR db::open failed", "error-exit-status-not-ok"},
	} {
		k := &call{done: &testcoordv1.Done{Error: "exit status 1: " + tt.output}}
		k.setFailedOutput(tt.output)
		if got := k.kind(); got != tt.want {
			t.Errorf("%q: got %q, want %q", tt.output, got, tt.want)
		}
	}
}
