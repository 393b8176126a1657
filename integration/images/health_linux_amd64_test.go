package images

import (
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// TestHealthCheck uses Docker's default interval of 30s, which is longer than the steps.
func TestHealthCheck(t *testing.T) {
	peerlab, dir := program.Peerlab(t, program.Simulates), t.TempDir()
	testimage.Write(t, dir+"/app.tar", testimage.Contents{
		Programs: []string{"sh", "sleep"}, Cmd: []string{"sleep", "9999"}, Healthcheck: []string{"CMD-SHELL", "test ! -e /broken"},
	})
	const header = "strict\ntimeout 25s\npeers db job\nimage ./app.tar\ncommand sh = sh -c\nfor job\nprogram sleep 40\nonce\nend\n"
	for steps, want := range map[string]string{
		"lab kill db for 1s\nlab chaos for 10s\nall sh true": "PASS",
		"db sh ': >/broken'": "db is not ready at the end",
	} {
		suite := testfile.Write(t, dir+"/x.lab", header+steps)
		out, err := exec.CommandContext(t.Context(), peerlab, "run", "--fast", "--seed=1", suite).CombinedOutput()
		if !strings.Contains(string(out), want) || (err == nil) != (want == "PASS") {
			t.Errorf("%q: got %v, want %q:\n%s", steps, err, want, out)
		}
	}
}
