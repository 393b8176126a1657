package interp

import (
	"testing"
	"testing/synctest"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// TestPeersMakeLinks checks what the user learns about peers that cannot make all links.
func TestPeersMakeLinks(t *testing.T) {
	t.Parallel()
	links := network.Links{Own: map[string]network.Link{"alice": {Up: 1000}}}
	ownSocket := agent.WithLinks(func(network.Links) []string { return []string{"127.0.0.1:7000"} })
	for want, options := range map[string][]agent.Option{
		`alice runs an older peerlab, which does not support "link"`:               nil,
		"alice opened its own socket at 127.0.0.1:7000, which links do not affect": {ownSocket},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newLab(t, "alice noop", testOptions{RunOptions: RunOptions{Options: crew.Options{Links: links}}})
			l.runner.options = options
			if r, _ := l.run(t.Context()); r.OK() != (options != nil) {
				t.Errorf("%s: the run has passed: %t", want, r.OK())
			}
			wantOutput(t, l, want)
		})
	}
}

func TestTypedPeerCannotMissALink(t *testing.T) {
	t.Parallel()
	opt := testOptions{}
	opt.Grow = func(string) error { return nil }
	for who, refused := range map[string]bool{"all": true, "alice": false} {
		typing(t, "peers alice\nlink "+who+" up 1MB/s\n", opt, func(_ Live, run func(string) error) {
			if err := run("lab add bob"); (err != nil) != refused {
				t.Errorf("with a link for %s: got the error %v", who, err)
			}
		})
	}
}
