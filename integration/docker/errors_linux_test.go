package docker

import (
	"path/filepath"
	"testing"
)

func (e *engine) errors(t *testing.T) {
	file := write(t, "short.lab", short)
	t.Run("no command", func(t *testing.T) {
		cmd := e.Command(t.Context(), "env", "PATH="+t.TempDir(), e.Peerlab(), "lab", "--runner=docker", "--image", e.bare)
		exits(t, cmd, 2, `needs the command "docker"`)
	})
	t.Run("no engine", func(t *testing.T) {
		cmd := e.run(t, "peerlab", e.bare, file)
		cmd.Env = append(cmd.Env, "DOCKER_HOST=unix://"+filepath.Join(t.TempDir(), "none"))
		exits(t, cmd, 3, "cannot reach the Docker engine; start Docker")
	})
	t.Run("no rights", func(t *testing.T) {
		const asNobody = `exec setpriv --reuid=65534 --regid=65534 --clear-groups docker "$@"`
		exits(t, withDocker(t, e.run(t, "peerlab", e.bare, file), asNobody), 3, "join the group")
	})
	t.Run("no image", func(t *testing.T) {
		exits(t, e.run(t, "peerlab", "registry.example/none:1", file), 3,
			"pulling the image registry.example/none:1", "cannot reach the registry of the image")
		exits(t, e.run(t, "peerlab", "No Name", file), 2, "image No Name: cannot pull this image")
	})
	t.Run("Ctrl-C during the start", func(t *testing.T) {
		const interrupt = `case "$*" in "container create "*" peer "*) kill -INT $PPID ;; esac`
		exits(t, withDocker(t, e.run(t, "peerlab", e.bare, file), interrupt), 130)
	})
	t.Run("no way back", func(t *testing.T) {
		const impatient = `case "$*" in "container create "*" peer "*) set -- "$@" --coordinator-timeout=0 ;; esac`
		cmd := e.run(t, "peerlab", e.bare, "--advertise=127.0.0.1", file)
		exits(t, withDocker(t, cmd, impatient), 1, "if this computer has a firewall")
	})
	t.Run("no program", func(t *testing.T) {
		exits(t, e.run(t, "peerlab", e.bare, "../../examples/programs/redis.lab"), 1, "redis-server")
	})
	t.Run("a start fails", func(t *testing.T) {
		const refuse = `case "$*" in "container start "*-bob) echo no room >&2; exit 1 ;; esac`
		exits(t, withDocker(t, e.run(t, "peerlab", e.bare, file), refuse), 1, "docker container start: no room")
	})
	t.Run("a container ends early", func(t *testing.T) {
		const spoil = `case "$*" in "container create "*-bob*) set -- "$@" --no-such-flag ;; esac`
		cmd := e.run(t, "peerlab", e.bare, "--attach-timeout=24h", file)
		exits(t, withDocker(t, cmd, spoil), 1, `-bob: exited \(2\)`, "no-such-flag")
	})
}
