package protonames

import (
	"os"
	"testing"
)

// integration/embed tests that a lab with two files of the same name starts.
func TestRestoreEnv(t *testing.T) {
	if !changed {
		t.Skip(policy, "is set")
	}
	if got := os.Getenv(policy); got != "ignore" {
		t.Errorf("at the start, the policy is %q, want ignore", got)
	}
	RestoreEnv()
	if got, ok := os.LookupEnv(policy); ok {
		t.Errorf("after RestoreEnv, the policy is %q, want none", got)
	}
}
