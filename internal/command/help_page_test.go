package command_test

import (
	"flag"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/testkit/testfile"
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
	testfile.Golden(t, "../../HELP.md", helpHead+table.Markdown(), *update)
}
