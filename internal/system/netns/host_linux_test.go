package netns

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestCommandHasItsOwnHost(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	cmd := exec.Command("sh", "-c", `echo $$ "$(uname -n)" "$PWD" "$COLOR" "$0"; stat -Lc %a /etc/hosts; grep bob /etc/hosts`, "a b")
	cmd.Dir, cmd.Env = "/usr", []string{"COLOR=red"}
	cmd, err := l.Command("alice", cmd)
	if err != nil {
		t.Fatal(err)
	}
	got, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, got)
	}
	if want := fmt.Sprintf("%d alice /usr red a b\n644\n10.213.0.4 bob\n", cmd.Process.Pid); string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(hostsFile(l.hub)); err == nil {
		t.Error("Close did not remove the hosts file")
	}
}

func TestDial(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice", "bob")
	for _, tt := range []struct{ peer, listen, dial string }{
		{"alice", "127.0.0.1:80", "localhost:80"},
		{"alice", "[::1]:81", "localhost:81"},
		{"bob", "10.213.0.4:82", "bob:82"},
		{"bob", "10.213.0.4:83", "10.213.0.4:83"},
	} {
		var ln net.Listener
		if err := inside(l.Namespace(tt.peer), func() (err error) { ln, err = net.Listen("tcp", tt.listen); return err }); err != nil {
			t.Fatal(err)
		}
		conn, err := l.Dial(t.Context(), "alice", tt.dial)
		if err != nil {
			t.Fatalf("%s: %v", tt.dial, err)
		}
		if got := conn.RemoteAddr().String(); got != tt.listen {
			t.Errorf("%s leads to %s, want %s", tt.dial, got, tt.listen)
		}
		conn.Close()
		ln.Close()
	}
	if _, err := l.Dial(t.Context(), "alice", "carol:80"); err == nil || !strings.Contains(err.Error(), `unknown host "carol"`) {
		t.Errorf("got %v, want an error about an unknown host", err)
	}
}
