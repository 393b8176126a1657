package images

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// server sets up its disk without a sync, as official entry scripts do.
const server = `trap 'echo stopped >>/log; exit' USR1
sleep 1; echo started >>/log; : >/dev/shm/ready
sleep 9999 & wait`

func TestSuites(t *testing.T) {
	need.Programs(t, "getent", "timeout")
	peerlab, dir := program.Peerlab(t, program.Simulates), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	testimage.Write(t, dir+"/app.tar", testimage.Contents{
		Programs: []string{"sh", "sleep", "cat", "getent", "stat", "timeout"},
		Texts: map[string]string{
			"/etc/hosts": "10.9.9.9 bob builder\n", "/etc/resolv.conf": "nameserver 10.9.9.9\n", "/etc/nsswitch.conf": "hosts: files\n",
			"/app/conf/shipped": "", "/bin/only-here": "#!/bin/sh\necho interpreted\n",
		},
		Cmd: []string{"sh", "-c", server}, StopSignal: "SIGUSR1",
	})
	suites, _ := filepath.Glob(dir + "/*.lab") // the pattern is valid
	for _, suite := range suites {
		t.Run(filepath.Base(suite), func(t *testing.T) {
			if out, err := exec.CommandContext(t.Context(), peerlab, "run", "--fast", "--verify", "--seed=1", suite).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
	t.Run("a request uses a host line", func(t *testing.T) {
		suite := testfile.Write(t, dir+"/request.lab",
			"peers a\nimage ./app.tar\ncommand get = GET http://self.example:1/\nfor a\nhost self.example 127.0.0.9\nend\na get\n")
		out, _ := exec.CommandContext(t.Context(), peerlab, "run", "--fast", "--seed=1", suite).CombinedOutput() // nothing listens
		if want := "127.0.0.9:1: connect: connection refused"; !strings.Contains(string(out), want) {
			t.Errorf("got %s, want %q", out, want)
		}
	})
}
