package prompt

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
)

// viewEvery is how often "view --watch" redraws its table.
const viewEvery = 500 * time.Millisecond

// viewOrWatch implements the prompt's command "view [--watch]", which shows the state of all peers.
// With --watch, it redraws that in place until Ctrl-C.
func (p *Prompt) viewOrWatch(ctx context.Context, flag string) (string, error) {
	_, replay := p.runner.(*replayRunner)
	switch {
	case flag == "":
		return p.view(ctx, "")
	case flag != "--watch":
		return "", fmt.Errorf("unexpected %q; use \"view\" or \"view --watch\"", flag)
	case replay:
		return "", errors.New("virtual time is paused, so the view cannot change; try \"next disagreement\"")
	case !p.hasEditor() || p.piped():
		return "", errors.New("\"view --watch\" needs a terminal and cannot be piped; use \"view\"")
	}
	screen := p.out.Terminal()
	defer screen.Block(nil)
	for {
		picture, err := p.view(ctx, "")
		if err != nil {
			return "", err
		}
		screen.Block(phrase.Each(strings.Split(picture+"Ctrl-C ends the watch", "\n"), phrase.Clean))
		if sleep.For(ctx, viewEvery) != nil {
			return "", nil //nolint:nilerr // the user has ended it
		}
	}
}
