// Package reload edits the source of a program while its lab or its watch runs.
package reload

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// source has one command, NAME, which tells how often the peer has started with its files.
const source = `package main

import (
	"context"
	"fmt"
	"os"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

type probe struct{ starts int }

func start(_ context.Context, p app.Peer) (*probe, error) {
	dir, err := p.Dir()
	if err != nil {
		return nil, err
	}
	marks, _ := os.ReadFile(dir + "/starts")
	return &probe{len(marks) + 1}, os.WriteFile(dir+"/starts", append(marks, 'x'), 0o600)
}

func main() {
	tell := func(p *probe) string { return fmt.Sprint("NAME-", p.starts) }
	peerlab.Main(app.New("probe", start, app.Func("probe NAME", "count the starts", tell)))
}
`

func TestReload(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.write("a.lab", "profile local\npeers alice reload status\nall init\n")
	p.start("go", "run", ".", "lab", "a.lab")
	p.ask("reload probe old", `reload \| old-1`)
	p.ask("reload status", `^reload \| `) // the command of the peer named reload
	p.ask("lab stop status", "^lab> lab stop")

	p.write("more.go", "package main\nvar _ = missing\n")
	p.ask("reload", "undefined: missing")
	p.write("more.go", "package main\nfunc init() { panic(`early`) }\n")
	p.ask("reload", "panic: early")
	p.ask("alice probe old", "old-1")

	p.write("more.go", "package main\n")
	p.name("new")
	p.ask("reload alice", "reloaded alice\n")
	p.ask("alice probe new", "new-2")
	p.ask("reload probe old", "old-1")
	p.ask("reload", "reloaded alice and reload\n")
	p.ask("reload probe new", "new-2")
	p.ask("alice probe old", `^error: unknown command`)
	p.ask("save all.lab", "all.lab is saved, and passes")
	p.see(`alice probe old  # left out: it fails since "reload"`)
}

func TestReloadOfAServer(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	const server = "package main\nimport `time`\nfunc main() { time.Sleep(time.Hour) }\n"
	p.write("server/main.go", strings.ReplaceAll(server, "`", `"`))
	p.write("client/main.go", client("one"))
	p.write("a.lab", "peers alice\nprogram ./server $PORT\nready ./client\ncommand get = ./client\n")
	p.start("go", "run", ".", "lab", "a.lab")
	p.ask("alice get", `\| one`)
	p.ask("reload alice nobody", "^error: .*nobody")
	p.write("client/main.go", client("two"))
	p.ask("reload\nalice get", `\| two`)
}

func TestWatch(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.write("client/main.go", client("one"))
	p.write("a.lab", "peers a\ncommand get = ./client\na init\na probe new\na get\nexpect a output = two\n")
	build := exec.CommandContext(t.Context(), "go", "run", "-C", p.dir, "-exec=cp", ".", "probe")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	cmd := p.start("./probe", "coordinator", "serve", "--watch", "--ui", "127.0.0.1:0", "a.lab")
	page := p.see("serving runs on")
	p.see("unknown command")
	p.name("new")
	p.see(regexp.QuoteMeta(page))
	p.see("^FAIL a ")
	p.write("client/main.go", client("two"))
	p.see("^PASS a ")
	p.write("more.go", "package main\nvar _ = missing\n")
	p.see("undefined: missing")
	if err := os.Remove(filepath.Join(p.dir, "more.go")); err != nil {
		t.Fatal(err)
	}
	p.see("^PASS a ")
	_ = cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 143 {
		t.Errorf("got %v, want exit code 143", err)
	}
	if left, _ := filepath.Glob(filepath.Join(p.temp, "peerlab-*")); left != nil {
		t.Errorf("temporary files are left: %q", left)
	}
}

// client returns a program that prints a word.
func client(word string) string {
	return "package main\nimport \"fmt\"\nfunc main() { fmt.Println(`" + word + "`) }\n"
}

// project is a user's module, and a process that runs in it.
type project struct {
	t         *testing.T
	dir, temp string
	in        io.WriteCloser
	out       *bufio.Reader
}

func newProject(t *testing.T) *project {
	t.Helper()
	need.Unix(t, "signals")
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	p := &project{t: t, dir: t.TempDir(), temp: t.TempDir()}
	for _, name := range []string{"go.mod", "go.sum"} {
		p.write(name, strings.Replace(testfile.Read(t, root+"/examples/counter/"+name), "../..", root, 1))
	}
	p.name("old")
	return p
}

func (p *project) write(name, text string) { testfile.Write(p.t, filepath.Join(p.dir, name), text) }

// name writes the source with a name for its command.
func (p *project) name(name string) { p.write("main.go", strings.ReplaceAll(source, "NAME", name)) }

func (p *project) start(name string, args ...string) *exec.Cmd {
	p.t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		p.t.Fatal(err)
	}
	defer func() { _ = w.Close() }()
	_ = r.SetReadDeadline(time.Now().Add(15 * time.Minute)) // enough for an empty build cache
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, p.out = p.dir, w, w, bufio.NewReader(r)
	cmd.Env = append(cmd.Environ(), "GOWORK=off", "TMPDIR="+p.temp, "XDG_STATE_HOME="+p.temp)
	if p.in, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() {
		_, _ = p.in.Close(), cmd.Process.Signal(syscall.SIGTERM)
		_, _ = io.Copy(p.t.Output(), p.out) // until all its processes have exited
		_, _ = cmd.Wait(), r.Close()
	})
	return cmd
}

// ask types a line, and waits for a line of output that matches a pattern.
func (p *project) ask(line, pattern string) {
	p.t.Helper()
	if _, err := io.WriteString(p.in, line+"\n"); err != nil {
		p.t.Fatal(err)
	}
	p.see(pattern)
}

// see returns the next line of output that matches a pattern.
func (p *project) see(pattern string) string {
	p.t.Helper()
	for want := regexp.MustCompile(pattern); ; {
		line, err := p.out.ReadString('\n')
		if err != nil {
			p.t.Fatalf("no line matches %q: %v", pattern, err)
		}
		_, _ = io.WriteString(p.t.Output(), line)
		if want.MatchString(line) {
			return line
		}
	}
}
