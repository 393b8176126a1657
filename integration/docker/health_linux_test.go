package docker

import (
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// health runs the lines that say when a container is ready.
func (e *engine) health(t *testing.T) {
	dir := t.TempDir()
	testimage.Write(t, dir+"/app.tar", testimage.Contents{
		Programs: []string{"sh", "sleep", "redis-server", "redis-cli"}, Cmd: []string{"redis-server"},
		Expose: []string{"6379/tcp", "6380/tcp", "53/udp"},
	})
	const header = "edition 2\npeers db\nimage ./app.tar\nready within 15s when up\nfor db\ncommand cli = redis-cli\n"
	for name, tt := range map[string]struct {
		lines, steps string
		code         int
		want         string
	}{
		"port":     {"", "lab restart db\ndb cli ping", 0, `(?m)^PASS`},
		"closed":   {"", "db cli config set port 6380", 1, "no longer accepts connections on port 6379"},
		"expose":   {"expose 80-81", "db cli ping", 1, "accepts no connection on port 80, 81"},
		"loopback": {"program redis-server --bind 127.0.0.1", "db cli ping", 1, "accepts no connection on port 6379, 6380"},
		"healthy":  {"expose 80\nhealthcheck = redis-cli ping", "db healthcheck", 0, `(?m)^PASS`},
		"timeout":  {"healthcheck interval 1s timeout 1s = sleep 20", "db cli ping", 1, "exceeded its timeout of 1s"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			suite := testfile.Write(t, dir+"/"+name+".lab", header+tt.lines+"\nend\n"+tt.steps+"\n")
			exits(t, e.run(t, "peerlab", "", suite), tt.code, tt.want)
		})
	}
}
