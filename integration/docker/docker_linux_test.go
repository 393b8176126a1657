// Package docker runs suites in the containers of a real Docker engine.
package docker

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"peerlab.example/peerlab/integration/matrix"
	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// engine is a Docker engine that all tests share.
type engine struct {
	*sandbox.Sandbox
	// bare is an image with only a shell and sleep.
	bare string
}

func TestDocker(t *testing.T) {
	e := &engine{Sandbox: sandbox.Docker(t)}
	e.bare = e.Image(t, "registry.example/bare:1", sandbox.Contents{Programs: []string{"sh", "sleep"}})
	var waiting sync.WaitGroup // the examples mostly wait, so they need not count against -parallel
	waiting.Go(func() { t.Run("examples", e.examples) })
	t.Run("runs", func(t *testing.T) {
		for name, test := range map[string]func(*testing.T){
			"matrix": e.matrix, "names": e.names, "errors": e.errors, "desktop": e.desktop,
			"built": e.built, "maelstrom": e.maelstrom, "explore": e.explore, "images": e.images,
			"simulation": e.simulation, "lines": e.containerLines, "archive": e.archive, "probe": e.probe, "volumes": e.volumes,
			"shares": e.shares, "compose": e.compose, "health": e.health,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t)
			})
		}
	})
	waiting.Wait()
	if left := e.things(t); len(left) > 0 {
		t.Fatalf("left in the engine: %q", left)
	}
	t.Run("cleanup", e.cleanup) // alone, because every run removes what dead ones have left
}

// things returns the names of all containers and volumes, and of the networks that somebody has added.
func (e *engine) things(t *testing.T) []string {
	t.Helper()
	return slices.Sorted(strings.FieldsSeq(e.Run(t, "sh", "-ec", `docker ps --all --format '{{.Names}}'
		docker volume ls --quiet
		docker network ls --filter type=custom --format '{{.Name}}'`)))
}

// run returns a command that runs suites in containers.
func (e *engine) run(t *testing.T, peerlab, image string, args ...string) *exec.Cmd {
	first := []string{"coordinator", "run", "--runner", "docker", "--image", image, "--step-timeout", "2m"}
	return e.Command(t.Context(), peerlab, append(first, args...)...)
}

// exits runs a command, and checks its exit code and that its output matches all patterns.
func exits(t *testing.T, cmd *exec.Cmd, code int, patterns ...string) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	missing := slices.DeleteFunc(patterns, func(p string) bool { return regexp.MustCompile(p).Match(out) })
	if cmd.ProcessState.ExitCode() != code || len(missing) > 0 {
		t.Errorf("got %v, want exit code %d and %q:\n%s", err, code, missing, out)
	}
	return string(out)
}

// write puts a file into a new directory, and returns its path.
func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

// short is a suite whose only peer asks the bootstrap service.
const short = "peers bob\nbob bootstrap list\n"

// explore runs two seeds side by side. The command that it prints has the image.
func (e *engine) explore(t *testing.T) {
	file := write(t, "fails.lab", "peers bob\nbob echo one\nexpect bob output = two\n")
	args := []string{"coordinator", "explore", "--runner", "docker", "--image", e.bare, "--seeds", "1..2", file}
	exits(t, e.Command(t.Context(), "peerlab", args...), 1, "2 of 2 seeds: .*expect bob", "--runner docker --seed 1 --image=")
}

// matrix runs the cells that the runner accepts.
func (e *engine) matrix(t *testing.T) {
	member := matrix.Member(t)
	addsDelay := e.Command(t.Context(), "unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem").Run() == nil
	for _, name := range matrix.Programs() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lacksDelay := !addsDelay && (name == "server" || name == "fixed-ports")
			file := matrix.Suite(t, "docker", name, func(a suite.Ability) bool { return a != suite.CanDelay || !lacksDelay })
			exits(t, e.run(t, member, e.bare, file), 0)
			if lacksDelay && name == "server" {
				file = matrix.Suite(t, "docker", name, func(a suite.Ability) bool { return a == suite.CanDelay })
				exits(t, e.run(t, member, e.bare, file), 1, "netem")
			}
		})
	}
}

func (e *engine) examples(t *testing.T) {
	for file, image := range map[string]func(testing.TB) string{
		"programs/redis.lab": e.RedisImage, "programs/etcd.lab": e.EtcdImage,
	} {
		t.Run(filepath.Base(file), func(t *testing.T) {
			exits(t, e.run(t, "peerlab", image(t), "../../examples/"+file), 0, `(?m)^PASS`)
		})
	}
}

// images runs suites that name their images, so they need no --image.
func (e *engine) images(t *testing.T) {
	run := func(image, file string) *exec.Cmd {
		return e.Command(t.Context(), "peerlab", "coordinator", "run", "--runner", "docker", "--set", "image="+image, file)
	}
	exits(t, run(e.SettingsImage(t), "../sandbox/testdata/settings.lab"), 0, `(?m)^PASS`)
	exits(t, run(e.PostgresImage(t), "../../examples/programs/postgres.lab"), 0, `(?m)^PASS`)

	released := write(t, "released.lab", "program /app/serve\ncommand sh = sh -c\npeers bob\nbob sh 'test -e serve'\n")
	exits(t, e.run(t, "peerlab", e.SettingsImage(t), released), 1,
		"--image does not use the HEALTHCHECK, STOPSIGNAL, USER and WORKDIR .*: image registry.example/settings:1")
}

// archive runs a saved image that the engine does not have.
func (e *engine) archive(t *testing.T) {
	file := write(t, "saved.lab", "peers bob\nimage ./a.tar\ncommand id = id -u\nbob id\nexpect bob output = 7\n")
	testimage.Write(t, filepath.Join(filepath.Dir(file), "a.tar"),
		testimage.Contents{Programs: []string{"id", "sleep"}, Cmd: []string{"sleep", "999"}, User: "7"})
	exits(t, e.Command(t.Context(), "peerlab", "run", "--runner", "docker", file), 0, "loading the image ./a.tar", `(?m)^PASS`)
}

// names runs peers whose names are unusual for hosts, in two runs at once.
func (e *engine) names(t *testing.T) {
	odd := "A_" + strings.Repeat("b", 60) + "." // the longest that suites allow
	file := write(t, "names.lab", strings.ReplaceAll(`peers docker localhost ODD
profile lan
command host = sh -c 'read name </proc/sys/kernel/hostname; echo $name'
all init
expect all within 2m members alive = 3
[docker] docker host
expect docker output = docker
ODD host
expect ODD output = ODD
`, "ODD", odd))
	exits(t, e.run(t, "peerlab", e.bare, "--repeat=2", "--parallel=2", file), 0, "2 of 2 runs passed")
}

const echo = `#!/usr/bin/env python3
import json, sys
for line in sys.stdin:
    m = json.loads(line)
    body = dict(m["body"], type=m["body"]["type"] + "_ok", in_reply_to=m["body"]["msg_id"])
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
`

func (e *engine) maelstrom(t *testing.T) {
	cmd := e.Command(t.Context(), "peerlab", "maelstrom", "test", "--runner=docker", "--image", e.PythonImage(t),
		"-w", "echo", "--bin", "echo.py", "--node-count=1", "--time-limit=2")
	cmd.Dir = filepath.Dir(write(t, "echo.py", echo))
	exits(t, cmd, 0)
}

// built uses a coordinator that cannot be the supervisor, as on macOS and Windows.
func (e *engine) built(t *testing.T) {
	peerlab, file := program.Peerlab(t), write(t, "short.lab", short)
	if exec.Command("ldd", peerlab).Run() != nil {
		t.Skip("without a C compiler, all programs are static")
	}
	exits(t, e.run(t, "peerlab", e.bare, "--supervisor", peerlab, file), 2, "dynamically linked")
	withoutGo := func(args ...string) *exec.Cmd {
		const script = `mkdir -p "$TMPDIR/no-go"; ln -sf "$(command -v docker)" "$TMPDIR/no-go"; PATH=$TMPDIR/no-go; exec "$@"`
		first := []string{"-c", script, "sh", peerlab, "coordinator", "run", "--runner=docker", "--image", e.bare, file}
		return e.Command(t.Context(), "sh", append(first, args...)...)
	}
	exits(t, withoutGo(), 2, `"go" is not in PATH`, "--supervisor FILE")
	exits(t, withoutGo("--supervisor", e.Peerlab()), 0)
	exits(t, e.run(t, peerlab, e.bare, file), 0, "building this program for linux/")
	exits(t, withoutGo("--listen=127.0.0.1:0"), 2, "cannot reach a loopback address") // so it is in the cache
}

// withDocker makes a command use a docker that first runs some lines of a shell script.
func withDocker(t *testing.T, cmd *exec.Cmd, lines string) *exec.Cmd {
	dir := filepath.Dir(write(t, "docker", "#!/bin/sh\nPATH=${PATH#*:}\n"+lines+"\nexec docker \"$@\"\n"))
	at := slices.IndexFunc(cmd.Env, func(v string) bool { return strings.HasPrefix(v, "PATH=") })
	cmd.Env[at] = "PATH=" + dir + ":" + strings.TrimPrefix(cmd.Env[at], "PATH=")
	return cmd
}

// desktop imitates an engine in a virtual machine. The coordinator cannot find its bridge, and
// host.docker.internal leads to the loopback address of the sandbox.
func (e *engine) desktop(t *testing.T) {
	e.Run(t, "sh", "-ec", `echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
		iptables -t nat -A PREROUTING -d 10.88.0.254 -p tcp -j DNAT --to-destination 127.0.0.1`)
	const elsewhere = `case "$1 $2" in
		"network inspect") echo elsewhere; exit ;;
		"container create") shift 2; set -- container create --add-host host.docker.internal:10.88.0.254 "$@" ;;
		esac`
	file := write(t, "short.lab", short)
	exits(t, withDocker(t, e.run(t, "peerlab", e.bare, file), elsewhere), 0, "coordinator at host.docker.internal:")
	// This is the way to an engine on another computer.
	remote := e.run(t, "peerlab", e.bare, "--listen=0.0.0.0:0", "--advertise", sandbox.Address, file)
	exits(t, withDocker(t, remote, elsewhere), 0, "coordinator at "+sandbox.Address+":")
}
