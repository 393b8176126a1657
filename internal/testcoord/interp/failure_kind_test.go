package interp

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestKindsOfFailures checks the kinds of commands, and of the timeout.
func TestKindsOfFailures(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]record.FailureKind{
		"alice fail":                                        "error-this-command-always-fails",
		"all fail":                                          "error-this-command-always-fails",
		"n = bob fail":                                      "error-this-command-always-fails",
		"! alice noop":                                      "did-not-fail",
		"alice within 1s sleep 1h":                          "timeout",
		"lab kill bob\nbob noop":                            "peer-down",
		"bob sleep 5s &\nlab kill bob\nwait":                "peer-down",
		"retry bob within 1s fail":                          "error-this-command-always-fails",
		"retry bob within 1s fail until output = 4":         "error-this-command-always-fails",
		"retry bob within 1s sleep 1h":                      "timeout",
		"retry bob within 1s member count until output = 4": "wrong-value",
		"timeout 1s\nalice sleep 5s":                        "time-limit",
		"timeout 1s\nlab sleep 5s":                          "time-limit",
		"timeout 1s\nexpect alice within 5s event lost":     "time-limit",
	} {
		l, r, _ := runSuite(t, "peers alice bob\n"+src, testOptions{}, nil)
		if failures := r.Failures(); len(failures) == 0 || failures[0].FailureKind != want {
			t.Errorf("%q: got %+v, want the kind %q\n%s", src, failures, want, l.out.String())
		}
	}
}
