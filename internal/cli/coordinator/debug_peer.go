package coordinator

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim/dump"
)

// This file decides whose core file "debug" opens.

// candidateCores returns the core of the peer that has crashed or is in an endless loop. Without
// such a peer, it returns the first core of each: a check can fail at a healthy database because a
// worker is stuck.
func candidateCores(run *record.Run, dumped *dump.Summary) (cores []dump.Core) {
	first, failures := dumped.Cores[0], run.Failures()
	failedItself := len(failures) > 0 && failures[0].Outside() && slices.Equal(failures[0].Peers, []string{first.Peer})
	if first.State == dump.Looping || first.State == dump.Killed || first.State == dump.Exited && failedItself {
		return []dump.Core{first}
	}
	for _, core := range dumped.Cores {
		if !slices.ContainsFunc(cores, func(c dump.Core) bool { return c.Peer == core.Peer }) {
			cores = append(cores, core)
		}
	}
	return cores
}

// chooseCore lists several cores, and lets the user choose. Without a terminal, it takes the first,
// because the input is meant for gdb.
func chooseCore(ctx context.Context, out io.Writer, cores []dump.Core) (dump.Core, error) {
	if len(cores) == 1 {
		return cores[0], nil
	}
	_, _ = fmt.Fprintln(out, "the cause may be at any of these peers:")
	for _, core := range cores {
		_, _ = fmt.Fprintf(out, "  %s: %s\n", core.Peer, phrase.Clean(core.About))
	}
	if !cmdline.IsTerminal(os.Stdin) || !cmdline.IsTerminal(out) {
		return cores[0], nil
	}
	return askForCore(ctx, os.Stdin, out, cores)
}

// askForCore asks until the user names a peer. An empty line chooses the first.
func askForCore(ctx context.Context, in io.Reader, out io.Writer, cores []dump.Core) (dump.Core, error) {
	peers := phrase.Each(cores, func(c dump.Core) string { return c.Peer })
	for lines := bufio.NewScanner(in); ; {
		_, _ = fmt.Fprintf(out, "peer to debug [%s]: ", peers[0])
		if !scanLine(ctx, lines) {
			return dump.Core{}, errors.New("no peer was chosen")
		}
		name := cmp.Or(strings.TrimSpace(lines.Text()), peers[0])
		if i := slices.Index(peers, name); i >= 0 {
			return cores[i], nil
		}
		_, _ = fmt.Fprintf(out, "no core of %q; type one of: %s\n", name, strings.Join(peers, ", "))
	}
}

// scanLine is like Scan, but returns false once ctx is done. A read from a terminal cannot be
// cancelled, so it then lasts until the program exits.
func scanLine(ctx context.Context, lines *bufio.Scanner) bool {
	scanned := make(chan bool, 1)
	go func() { scanned <- lines.Scan() }()
	select {
	case ok := <-scanned:
		return ok
	case <-ctx.Done():
		return false
	}
}
