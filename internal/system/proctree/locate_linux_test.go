package proctree

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCommand is not parallel: a file cannot start while a forked process has it open for writing.
func TestCommand(t *testing.T) {
	for content, want := range map[string]string{
		`echo "got $1"`:       "got a b",
		"#!/bin/echo first\n": "first",
		"PK\x03\x04\x00":      "is neither a program for this machine nor a script",
		"":                    "is neither a program for this machine nor a script",
	} {
		file := filepath.Join(t.TempDir(), "start")
		check(t, os.WriteFile(file, []byte(content), 0o700))
		got, err := Command(file, "a b").Output()
		if err != nil {
			got = []byte(Explain(file, err).Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%q: got %q, want %q", content, got, want)
		}
	}
}
