package docker

import (
	"archive/tar"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// probe compares what a script sees in a simulated image with what it sees under "docker run".
func (e *engine) probe(t *testing.T) {
	if runtime.GOARCH != "amd64" {
		t.Skip("simulated images need amd64")
	}
	need.Programs(t, "gcc")
	peerlab, dir := program.Peerlab(t, program.Simulates), t.TempDir()
	exits(t, exec.CommandContext(t.Context(), "gcc", "-o", dir+"/users", "testdata/users.c"), 0)
	contents := testimage.Contents{
		Programs: []string{"sh", "cat", "id", "grep", "stat", "mkdir", "ls", "setpriv", dir + "/users"},
		Files:    map[string]string{"/probe.sh": "testdata/probe.sh"},
		Texts: map[string]string{
			"/etc/passwd": "root:x:0:0::/root:\napp:x:999:999::/home/app:\n", "/etc/group": "root:x:0:\napp:x:999:\nextra:x:50:app\n",
			"/etc/hostname": "builder\n", "/app/script": "text",
		},
		Entries: []tar.Header{
			{Name: "app/first", Mode: 0o4750, Uid: 7, Gid: 8, ModTime: time.Unix(1e9, 0)},
			{Name: "app/second", Mode: 0o4750, Uid: 7, Gid: 8, ModTime: time.Unix(1e9, 0), Typeflag: tar.TypeLink, Linkname: "app/first"},
			{Name: "app/link", Mode: 0o777, Typeflag: tar.TypeSymlink, Linkname: "first"},
			{Name: "app/pipe", Mode: 0o666, Typeflag: tar.TypeFifo},
			{Name: "shared/", Mode: 0o2777, Gid: 50},
		},
		Volumes: []string{"/volume"}, Cmd: []string{"sh", "/probe.sh"}, Env: []string{"COLOUR=blue"}, WorkingDir: "/app",
	}
	image := e.Image(t, "registry.example/probe:1", contents)
	testimage.Write(t, dir+"/probe.tar", contents)
	for _, user := range []string{"root", "app", "999:50"} {
		inDocker := e.Command(t.Context(), "docker", "run", "--rm", "--network=none", "--hostname=alice", "--user", user, image)
		want := exits(t, inDocker, 0, "through process 1")
		suite := testfile.Write(t, dir+"/probe.lab", "peers alice\nfor alice\nimage ./probe.tar\nonce\nuser "+user+"\nend\nlab sleep 1s\n")
		logs := t.TempDir()
		exits(t, exec.CommandContext(t.Context(), peerlab, "run", "--fast", "--logs", logs, suite), 0)
		if diff := cmp.Diff(want, testfile.Read(t, logs, "alice.log")); diff != "" {
			t.Errorf("as %s (-Docker +simulation):\n%s", user, diff)
		}
	}
}
