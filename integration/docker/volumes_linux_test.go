package docker

import (
	"archive/tar"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

const volumeSuite = `
peers   app
command sh = sh -ec
for     app
  image  ./app.tar
  user   1000:1001
  mount  src /app
  volume /app/modules
  volume /app/fresh
  volume /var/state
  volume /scratch empty 1777
  mount  src/main /scratch/key
end
app     sh 'cd /app; test -L relative; echo * modules/* declared/* /scratch/* $(cat relative absolute)'
expect  app output = "absolute declared fresh main modules relative modules/lib declared/lib /scratch/key local shipped"
app     sh 'echo $(stat -c %u:%a /app/modules /app/fresh /var/state /scratch /declared; stat -c %u /app/main)'
expect  app output = "7:777 0:755 0:755 0:1777 999:700 1000"
app     sh 'echo >/app/modules/new'
lab     restart app
app     sh 'test -e /app/modules/new'
lab     restart app as new
app     sh 'test ! -e /app/modules/new; cat /app/modules/lib /app/relative'
`

// volumes runs one suite with links and nested volumes on Docker and in the simulation.
func (e *engine) volumes(t *testing.T) {
	dir := t.TempDir()
	testimage.Write(t, dir+"/app.tar", testimage.Contents{
		Programs: []string{"sh", "sleep", "cat", "stat"}, Cmd: []string{"sleep", "1000"}, Volumes: []string{"/declared", "/app/declared"},
		Texts:   map[string]string{"/app/old": "", "/scratch/old": "", "/note": "shipped\n"},
		Entries: []tar.Header{{Name: "app/modules/", Mode: 0o777, Uid: 7}, {Name: "app/modules/lib", Mode: 0o644}, {Name: "app/declared/lib"}},
	})
	testfile.Write(t, dir+"/src/main", "local\n")
	testfile.Write(t, dir+"/src/modules/hidden", "")
	if err := errors.Join(os.Symlink("main", dir+"/src/relative"), os.Symlink("/note", dir+"/src/absolute")); err != nil {
		t.Fatal(err)
	}
	suite, peerlab := testfile.Write(t, dir+"/volumes.lab", volumeSuite), program.Peerlab(t, program.Simulates)
	exits(t, e.Command(t.Context(), "peerlab", "run", "--runner", "docker", suite), 0)
	if runtime.GOARCH == "amd64" {
		exits(t, exec.CommandContext(t.Context(), peerlab, "run", "--fast", "--verify", suite), 0)
	}
}
