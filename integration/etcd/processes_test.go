package etcd

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
)

// lab runs the real program with its own state directory.
type lab struct {
	t       *testing.T
	peerlab string
	env     []string
}

// process serves gRPC.
type process struct {
	*exec.Cmd

	addr, url string // the address of gRPC, and the URL of HTTP if there is one
}

var addresses = regexp.MustCompile(`on (\S+:\d+)(?:.* at (http://\S+))?`)

// start starts a process and waits until it prints its address.
func (l lab) start(args ...string) *process {
	l.t.Helper()
	n := &process{Cmd: exec.CommandContext(l.t.Context(), l.peerlab, args...)}
	n.Env, n.Stderr = l.env, l.t.Output()
	out, err := n.StdoutPipe()
	if err == nil {
		err = n.Start()
	}
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() {
		_ = n.Process.Kill() // fails if the process has ended
		_ = n.Wait()
	})
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if m := addresses.FindStringSubmatch(lines.Text()); m != nil {
			n.addr, n.url = strings.TrimSuffix(m[1], ","), m[2]
			go func() { _, _ = io.Copy(io.Discard, out) }()
			return n
		}
	}
	l.t.Fatalf("peerlab %v printed no address", args)
	return nil
}

// run starts a peer that runs one command without joining, and returns its output.
func (l lab) run(bootstrap, command string) (string, error) {
	cmd := exec.CommandContext(l.t.Context(), l.peerlab, "peer", "--bootstrap", bootstrap, "--name", "asker", "-e", command)
	cmd.Env = l.env
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// until calls get repeatedly until the result matches the pattern. After a minute, the test fails.
func (l lab) until(pattern string, get func() string) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	want := regexp.MustCompile("(?s)" + pattern)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		got := get()
		if want.MatchString(got) {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			l.t.Fatalf("got %s\nwant %s", got, pattern)
		}
	}
}

// roster returns a function that lists the roster of a service.
func (l lab) roster(bootstrap string) func() string {
	return func() string {
		out, _ := l.run(bootstrap, "bootstrap list")
		return out
	}
}

// health returns a function that queries /healthz.
func (l lab) health(n *process) func() string {
	return func() string {
		req, err := http.NewRequestWithContext(l.t.Context(), http.MethodGet, n.url+"/healthz", nil)
		if err != nil {
			return err.Error()
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err.Error()
		}
		defer func() { _ = resp.Body.Close() }()
		text, _ := io.ReadAll(resp.Body)
		return resp.Status + " " + string(text)
	}
}

// TestReplicas runs two services that share an etcd server, and their peers. Both services must
// report that etcd is down, and must work again afterwards. After one service is killed, the peers
// must use the other.
func TestReplicas(t *testing.T) {
	t.Parallel()
	state := t.TempDir()
	l := lab{t: t, peerlab: program.Peerlab(t), env: append(os.Environ(), "HOME="+state, "XDG_STATE_HOME="+filepath.Join(state, "state"))}
	members := startCluster(t, 1)
	service := func() *process {
		return l.start("bootstrap", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--store", "etcd://"+members[0].Client+"/lab")
	}
	peer := func(name, bootstrap string) *process {
		return l.start("peer", "--bootstrap", bootstrap, "--name", name, "--no-console", "--profile", "local", "--listen", "127.0.0.1:0")
	}
	one, two := service(), service()
	alice := peer("alice", one.addr)
	peer("bob", two.url)
	l.until("alice .*bob ", l.roster(one.addr))
	l.until("alice .*bob ", l.roster(two.addr))

	members[0].kill()
	l.until("^503 .*the store", l.health(one))
	l.until("^503 .*the store", l.health(two))
	if out, err := l.run(two.url+","+one.addr, "bootstrap list"); err == nil || !strings.Contains(out, "etcd at "+members[0].Client) {
		t.Errorf("bootstrap list without etcd: got error %v, want an error with the address of etcd:\n%s", err, out)
	}

	startAll(t, members[0])
	l.until("^200 OK ok", l.health(one))
	l.until("^200 OK ok", l.health(two))
	if out, err := l.run(one.addr, "bootstrap config --max-peers 5"); err != nil {
		t.Errorf("config: %v\n%s", err, out)
	}
	l.until(`max_peers +5`, func() string { out, _ := l.run(two.addr, "bootstrap config"); return out })

	_ = one.Process.Kill()
	peer("carol", one.addr+","+two.addr)
	l.until("alice .*bob .*carol ", l.roster(two.addr))
	if err := alice.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	l.until("alice has left", func() string {
		out, err := l.run(one.url+","+two.url, "bootstrap list")
		if err == nil && !strings.Contains(out, "alice ") {
			return "alice has left"
		}
		return out
	})
	if err := two.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := two.Wait(); err != nil {
		t.Errorf("the service ended with %v", err)
	}
}
