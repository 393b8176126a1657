package docker

import (
	"bufio"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// openLab is "peerlab lab" at its prompt, with one peer.
type openLab struct {
	*exec.Cmd
	input  io.WriteCloser
	output io.Reader

	name string // of the run
}

// lab starts a lab in a process group of its own, and waits until its peer has answered.
func (e *engine) lab(t *testing.T, env ...string) *openLab {
	t.Helper()
	l := &openLab{Cmd: e.Command(t.Context(), "peerlab", "lab", "--runner=docker", "--image", e.bare, "alice")}
	l.Env, l.SysProcAttr = append(l.Env, env...), &syscall.SysProcAttr{Setpgid: true}
	l.input, _ = l.StdinPipe() // Start fails, too, without file descriptors
	l.output, _ = l.StdoutPipe()
	l.Stderr = l.Stdout
	if err := l.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = io.WriteString(l.input, "alice echo ready-$SELF\n") // the answer shows that this has worked
	started := regexp.MustCompile(`network (\S+): `)
	for lines := bufio.NewScanner(l.output); lines.Scan(); {
		t.Log(lines.Text())
		if found := started.FindStringSubmatch(lines.Text()); found != nil {
			l.name = found[1]
		}
		if strings.Contains(lines.Text(), "ready-alice") {
			return l
		}
	}
	t.Fatal("the lab has ended: ", l.Wait())
	return nil
}

// end sends a signal to the lab's process group, as a terminal does, and returns the exit code.
func (l *openLab) end(t *testing.T, signal syscall.Signal) int {
	t.Helper()
	if err := syscall.Kill(-l.Process.Pid, signal); err != nil {
		t.Fatal(err)
	}
	rest, _ := io.ReadAll(l.output)
	t.Logf("%s%v", rest, l.Wait())
	return l.ProcessState.ExitCode()
}

func (e *engine) cleanup(t *testing.T) {
	alive, foreign, killed := e.lab(t), e.lab(t, "HOME="+t.TempDir()), e.lab(t)
	e.isPrivate(t, alive)
	// These belong to somebody else, although the second has the label of a run.
	e.Run(t, "docker", "create", "--name=peerlab-stranger", e.bare, "sh")
	e.Run(t, "docker", "create", "--name=copy", "--label=peerlab.example/run="+killed.name, e.bare, "sh")
	// A run of another computer is just starting, and another one has died long ago.
	starting, abandoned := killed.name[:len(killed.name)-6]+"aaaaaa", "peerlab-s00000-aaaaaa"
	for _, name := range []string{starting, abandoned} {
		e.Run(t, "docker", "create", "--name", name, "--label=peerlab.example/run="+name, e.bare, "sh")
	}
	without := func(all []string, runs ...string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(name string) bool {
			return slices.ContainsFunc(runs, func(run string) bool { return strings.HasPrefix(name, run) })
		})
	}
	before := e.things(t)

	killed.end(t, syscall.SIGKILL)
	e.Run(t, "timeout", "5m", "docker", "wait", killed.name+"-alice") // the supervisor ends by itself
	exits(t, e.run(t, "peerlab", e.bare, write(t, "short.lab", short)), 0, "removing leftover Docker resources of the earlier run "+killed.name)
	want := without(before, killed.name, abandoned)
	if got := e.things(t); !slices.Equal(got, want) {
		t.Errorf("after the next run: got %q, want %q", got, want)
	}

	if code := alive.end(t, syscall.SIGINT); code != 130 {
		t.Errorf("after Ctrl-C: got exit code %d, want 130", code)
	}
	if code := foreign.end(t, syscall.SIGTERM); code != 143 {
		t.Errorf("after SIGTERM: got exit code %d, want 143", code)
	}
	want = without(want, alive.name, foreign.name)
	if got := e.things(t); !slices.Equal(got, want) {
		t.Errorf("at the end: got %q, want %q", got, want)
	}
}

// isPrivate checks that a lab listens only in its network, and that its peer has no rights.
func (e *engine) isPrivate(t *testing.T, l *openLab) {
	t.Helper()
	gateway := e.Run(t, "docker", "network", "inspect", "-f", "{{(index .IPAM.Config 0).Gateway}}", l.name)
	gateway = strings.TrimSpace(gateway)
	var listening []string
	for line := range strings.Lines(e.Run(t, "ss", "--listening", "--tcp", "--numeric", "--processes")) {
		if strings.Contains(line, "pid="+strconv.Itoa(l.Process.Pid)+",") {
			host, _, _ := strings.Cut(strings.Fields(line)[3], ":")
			listening = append(listening, host)
		}
	}
	if !slices.Equal(listening, []string{gateway, gateway}) {
		t.Errorf("the coordinator and the bootstrap service listen on %q, want %s", listening, gateway)
	}
	const format = "{{.Config.User}} {{.HostConfig.CapDrop}} {{len .HostConfig.PortBindings}} {{.Config.Env}}\n{{.Args}}"
	got, args, _ := strings.Cut(e.Run(t, "docker", "inspect", "-f", format, l.name+"-alice"), "\n")
	if want := "65532:65532 [ALL] 0 [PATH=/bin]"; got != want {
		t.Errorf("user, dropped capabilities, ports and environment: got %q, want %q", got, want)
	}
	if !strings.Contains(args, "--token-file") || !strings.Contains(args, "--tls-ca") {
		t.Errorf("the arguments lack a token or TLS: %s", args)
	}
}
