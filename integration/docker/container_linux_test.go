package docker

import (
	"path/filepath"
	"testing"

	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

const containerSuite = `
peers   db job
image   registry.example/lines:1
program sleep 1000
command sh = sh -ec
command note = cat note.txt
for     db
  mount conf /etc/app
  mount note.txt /new/parent/note
  mount conf/inner /etc/app/sub
  alias orders-db
  user  1000:1001
end
for     job
  program sh -ec "cat /etc/app/shipped; grep orders-db /etc/hosts; grep '127.0.0.9 db' /etc/hosts; pwd | grep /new/dir"
  host db 127.0.0.9
  workdir /new/dir
  once
end
all     sh 'cd /etc/app; echo * sub/* $(cat a /new/parent/note; id -u; id -g; grep -c "[[:space:]]db$" /etc/hosts)'
expect  db output = "a inner sub sub/b first local 1000 1001 1"
db      sh "echo changed >/etc/app/a"
lab     restart db,job
db      sh "grep changed /etc/app/a"
lab     restart db as new
db      sh "grep first /etc/app/a"
db      note
`

// containerLines runs the lines that configure a container, with and without "needs images".
func (e *engine) containerLines(t *testing.T) {
	image := e.Image(t, "registry.example/lines:1", sandbox.Contents{
		Programs: []string{"sh", "sleep", "cat", "grep", "id"},
		Texts:    map[string]string{"/etc/app/shipped": "", "/note.txt": "shipped\n"},
	})
	dir := t.TempDir()
	for name, text := range map[string]string{
		"conf/a": "first\n", "conf/inner/b": "", "conf/sub/hidden": "", "note.txt": "local\n",
		"local.lab":   containerSuite + "expect db output = local\n",
		"shipped.lab": "needs images" + containerSuite + "expect db output = shipped\n",
	} {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	exits(t, e.run(t, "peerlab", image, filepath.Join(dir, "local.lab")), 0, "db gets note.txt from the suite's directory")
	exits(t, e.run(t, "peerlab", image, filepath.Join(dir, "shipped.lab")), 0)
}
