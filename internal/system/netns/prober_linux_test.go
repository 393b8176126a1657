package netns

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"
)

// proberMode is an environment variable that makes the test binary run prober.
const proberMode = "PEERLAB_NETNS_PROBER"

// prober is a program that tests run in a namespace.
func prober(mode string, args []string) int {
	var err error
	switch mode {
	case "echo":
		err = echo(args[0])
	case "hold":
		err = hold()
	default:
		err = fmt.Errorf("no such mode: %s", mode)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// echo returns all datagrams and all data of connections to their sender, until it is killed.
func echo(addr string) error {
	pc, err := net.ListenPacket("udp", addr)
	if err != nil {
		return err
	}
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer func() { _ = c.Close() }()
				_, _ = bufio.NewReader(c).WriteTo(c)
			}()
		}
	}()
	fmt.Println("ready")
	b := make([]byte, 64<<10)
	for {
		n, from, err := pc.ReadFrom(b)
		if err != nil {
			return err
		}
		_, _ = pc.WriteTo(b[:n], from)
	}
}

// startEcho runs echo in the namespace of a peer, and returns its address.
func startEcho(t *testing.T, l *Namespaces, name string, port int) string {
	t.Helper()
	addr := fmt.Sprintf("%s:%d", l.Addr(name), port)
	cmd := exec.Command(os.Args[0], addr)
	cmd.Env = append(os.Environ(), proberMode+"=echo")
	cmd, err := l.Command(name, cmd)
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatalf("echo in %s did not start: read %q, %v", name, line, err)
	}
	return addr
}

// dialEcho returns a connection for datagrams from a peer's namespace to an echo.
func dialEcho(t *testing.T, l *Namespaces, from, to string) net.Conn {
	t.Helper()
	var conn net.Conn
	err := inside(l.Namespace(from), func() (err error) {
		conn, err = net.Dial("udp", to)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// comesBack sends 40 datagrams and returns how many come back. It stops counting at want. If want
// is 0, it waits only briefly.
func comesBack(t *testing.T, l *Namespaces, from, to string, want int) int {
	t.Helper()
	conn, wait := dialEcho(t, l, from, to), 300*time.Millisecond
	if want > 0 {
		wait = 30 * time.Second
	}
	for range 40 {
		_, _ = conn.Write([]byte("x")) // lost datagrams are noticed below
	}
	_ = conn.SetReadDeadline(time.Now().Add(wait))
	got := 0
	for b := make([]byte, 1); got < max(want, 1); got++ {
		if _, err := conn.Read(b); err != nil {
			break
		}
	}
	return got
}
