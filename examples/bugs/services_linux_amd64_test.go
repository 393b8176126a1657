package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func needPythonAndRedis(t *testing.T) {
	t.Helper()
	for _, program := range []string{"/usr/bin/python3", "redis-server", "redis-cli"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
}

func TestServiceSuitesAreValid(t *testing.T) {
	needPythonAndRedis(t)
	suites, _ := filepath.Glob("services/*.lab")
	if out, code := run(t, build(t, "."), append([]string{"coordinator", "check"}, suites...)...); code != 0 {
		t.Errorf("exit code %d; want 0\n%s", code, out)
	}
}

// TestServiceRecipes finds the bugs behind the recipes of docs/servers.md, and checks their fixes.
func TestServiceRecipes(t *testing.T) {
	if testing.Short() {
		t.Skip("it searches for known bugs")
	}
	needPythonAndRedis(t)
	out, code := run(t, build(t, "./benchmark"), "--services", "--budget=5m", "--seeds=2",
		"ack-before-work", "shutdown-drops", "retry-storm", "write-error")
	if code != 0 || !strings.Contains(out, "found 4 of 4 ") || strings.Count(out, " off ") != 4 {
		t.Errorf("exit code %d; want 0, with four bugs found and four fixes checked\n%s", code, out)
	}
}
