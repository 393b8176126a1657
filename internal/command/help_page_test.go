package command_test

import (
	"flag"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/peer/workbench"
)

var update = flag.Bool("update", false, "write HELP.md anew")

const helpHead = `# Console commands

These are all commands of a peer with the chat. They work in its console, in scripts and suites, and in the Exec RPC.
This page is generated from the table of commands: ` + "`task generate`" + `.

Put a word with spaces in quotes. In scripts and suites, a # begins a comment.
`

func TestHelpPageIsUpToDate(t *testing.T) {
	t.Parallel()
	table, err := workbench.Table([]func() app.App{func() app.App { return chat.New() }})
	if err != nil {
		t.Fatal(err)
	}
	want := helpHead + table.Markdown()
	const path = "../../HELP.md"
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, string(got)); d != "" {
		t.Errorf("HELP.md is out of date (-want +got); run task generate:\n%s", d)
	}
}
