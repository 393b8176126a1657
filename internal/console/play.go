package console

import (
	"context"
	"fmt"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
)

// tour is the script that play runs without a file. Commands that the peer does not have are
// skipped.
const tour = `# Join the group.
init
# Which members does this peer see?
member list
# Which peers can new ones join through?
bootstrap list
# Share a value with all members.
broadcast add tour "hello, world"
broadcast list
# Use the chat.
chat members
msg hello from the tour
# See which commands there are.
groups
`

// playCommand returns the command "play", for demonstrations. It runs a script, and pauses before
// it prints and runs each line.
func playCommand() app.Spec {
	return app.Spec{
		Name: "play", Group: "development", Local: true,
		Summary: "run a script slowly and show each line; without a file, give a tour",
		Example: "play --pause 2s",
		Params:  []app.Param{{Name: "file", Kind: app.File, Optional: true}},
		Flags:   []app.Flag{{Name: "pause", Kind: app.Duration, Default: "1s", Summary: "delay before each line"}},
		Run: inSession(func(ctx context.Context, f *commandFrame, args app.Args) (any, error) {
			p := f.session.script(args.String("file"), f.results)
			p.before = func(ctx context.Context, line string) error {
				text := strings.TrimSpace(line)
				if text == "" {
					return nil
				}
				if !isComment(text) {
					text = "> " + text
				}
				err := sleep.For(ctx, args.Duration("pause"))
				if err == nil {
					fmt.Fprintln(f.out, phrase.Clean(text))
				}
				return err
			}
			if args.Has("file") {
				return nil, p.runFile(ctx)
			}
			p.name, p.keepGoing = "tour", true
			quit, err := p.run(ctx, strings.NewReader(f.session.knownLines(tour)))
			if ctx.Err() == nil {
				err = nil // a failed command does not fail the tour
			}
			return nil, nestedResult(quit, err)
		}),
	}
}

// knownLines returns the comments of a script, and the lines with commands that this peer has.
func (s *Session) knownLines(script string) string {
	known := ""
	for line := range strings.Lines(script) {
		if isComment(line) || s.isCommandLine(line) {
			known += line
		}
	}
	return known
}
