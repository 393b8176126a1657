package console

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// wrapperCommands returns the commands that run another command.
func wrapperCommands() []app.Spec {
	line := app.Param{Name: "command", Kind: app.Line}
	return []app.Spec{
		{
			Name: "watch", Group: "cli", Local: true,
			Summary: "repeat a command until Ctrl-C",
			Detail:  "On a terminal, each result replaces the previous one. Errors are shown, and the watch continues.",
			Example: "watch -n 2s member list",
			Params:  []app.Param{line},
			Flags: []app.Flag{
				{Name: "every", Short: "n", Kind: app.Duration, Default: "2s", Summary: "interval between runs, at least 100ms"},
				{Name: "count", Short: "c", Kind: app.Int, Summary: "stop after this number of runs"},
			},
			Run: inSession(runWatch),
		},
		{
			Name: "time", Group: "cli", Local: true,
			Summary: "run a command and show how long it took",
			Example: "time chat ping",
			Params:  []app.Param{line},
			Run: inSession(func(ctx context.Context, f *commandFrame, args app.Args) (any, error) {
				start := time.Now()
				o := f.execute(ctx, args.String("command"))
				to := f.out
				if !f.redirected {
					to = f.rendering.To // the result is buffered there, so f.out would show the time above it
				}
				f.session.printNote(to, "took "+phrase.Duration(time.Since(start)))
				return nil, nestedResult(o.Quit, o.Err)
			}),
		},
	}
}

// nestedResult returns the error of an outer command, such as watch, after its inner command has
// ended.
func nestedResult(quit bool, err error) error {
	switch {
	case err != nil:
		return nestedError{err, quit}
	case quit:
		return command.ErrQuit
	}
	return nil
}

// shortestWatch is the shortest interval of watch. Shorter ones would load the peer.
const shortestWatch = 100 * time.Millisecond

func runWatch(ctx context.Context, f *commandFrame, args app.Args) (any, error) {
	every := args.Duration("every")
	if every < shortestWatch {
		return nil, fmt.Errorf("watch: --every %v is too short; the minimum is %v", every, shortestWatch)
	}
	screen := f.session.prompt(f.results) // the terminal to redraw; if nil, results follow each other
	if screen != nil {
		// When the watch ends, leave the last result on the screen.
		defer screen.Block(nil)
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	for n := 1; ; n++ {
		forPeople := screen != nil || f.rendering.Format == command.FormatTable
		shown, err := f.collect(ctx, args.String("command"), forPeople)
		if err != nil || ctx.Err() != nil {
			return nil, err
		}
		head := fmt.Sprintf("every %v: %s    %s\n", every, args.String("command"), time.Now().Format("15:04:05"))
		if screen != nil {
			block := strings.TrimSuffix(cleanLines(head+shown, noWrap), "\n")
			screen.Block(strings.Split(block, "\n"))
		} else {
			if f.rendering.Format == command.FormatTable {
				shown = head + shown
				if n > 1 {
					shown = "\n" + shown
				}
			}
			_, err = io.WriteString(f.results, shown)
		}
		if err != nil || n == args.Int("count") {
			return nil, err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, nil // the user stopped it
		}
	}
}

// collect runs a command once for watch, and returns its result as text. If forPeople is set, the
// text also has its progress and its error. collect itself fails only if the line is invalid or the
// command asks to quit, because each further run would do the same.
func (f *commandFrame) collect(ctx context.Context, line string, forPeople bool) (string, error) {
	var text resultBuffer
	inner := *f
	inner.results, inner.rendering.To = &text, &text
	if forPeople {
		inner.out = &text
	}
	o := inner.execute(ctx, line)
	if o.Usage() || o.Quit {
		return "", nestedResult(o.Quit, o.Err)
	}
	if o.Err != nil && ctx.Err() == nil {
		fmt.Fprintln(inner.out, "error: "+o.Err.Error())
	}
	return string(text.close()), nil
}
