package versions

import (
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/released"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestOverlayWithEarlierPeers sends packets without a token, whose format differs from that of 7e9205a5.
func TestOverlayWithEarlierPeers(t *testing.T) {
	t.Parallel()
	for _, release := range released.Since("7e9205a5") {
		t.Run(release, func(t *testing.T) { mixOverlay(t, release) })
	}
}

// mixOverlay runs an overlay of peers of this version and of a release.
func mixOverlay(t *testing.T, release string) {
	t.Helper()
	const example = "../../examples/hyparview"
	source := filepath.Join(earlierSource(t, release), "examples", "hyparview")
	for _, name := range []string{"go.mod", "go.sum"} { // with the same dependencies, they are compiled only once
		testfile.Write(t, filepath.Join(source, name), testfile.Read(t, filepath.Join(example, name)))
	}
	now, earlier := program.Build(t, example), program.Build(t, source)
	addr := start(t, now, "bootstrap", "--listen", "127.0.0.1:0", "--store", "memory:").prints(`listens on (\S+:\d+)`)
	script := "init" + strings.Repeat("; overlay view; sleep 200ms", 300)
	for group, pair := range map[string][2]string{"a": {now, earlier}, "b": {earlier, now}} {
		flags := []string{"peer", "--bootstrap", addr, "--profile", "none", "--group", group, "-e", script, "--name"}
		alice := start(t, pair[0], append(flags, "alice")...)
		alice.prints(`active`)
		start(t, pair[1], append(flags, "bob")...).prints(`active\W+alice@`)
		alice.prints(`active\W+bob@`)
	}
}
