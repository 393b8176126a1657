// Package etcd tests the bootstrap service with real etcd servers.
package etcd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/goleak"
	"go.uber.org/zap"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
	"peerlab.example/peerlab/internal/bootstrap/store/storetest"
)

// memberEnv is an environment variable that turns the test binary into an etcd server. Its value is
// a member as JSON.
const memberEnv = "PEERLAB_TEST_ETCD_MEMBER"

func TestMain(m *testing.M) {
	if text := os.Getenv(memberEnv); text != "" {
		err := runMember(text)
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	goleak.VerifyTestMain(m)
}

// member is a server of an etcd cluster: its name, directory and addresses, and the list of all
// members in etcd's notation.
type member struct {
	Name, Dir, Peer, Client, Cluster string

	kill func() // kills the process and waits for it
}

// config returns the configuration of a server that elects a leader quickly.
func (m *member) config() *embed.Config {
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir, cfg.InitialCluster = m.Name, m.Dir, m.Cluster
	cfg.LogLevel, cfg.LogOutputs = "fatal", []string{"/dev/null"}
	cfg.TickMs, cfg.ElectionMs = 50, 500
	peer, client := url.URL{Scheme: "http", Host: m.Peer}, url.URL{Scheme: "http", Host: m.Client}
	cfg.ListenPeerUrls, cfg.AdvertisePeerUrls = []url.URL{peer}, []url.URL{peer}
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = []url.URL{client}, []url.URL{client}
	return cfg
}

// serve starts an etcd server in this process, and returns when the server is ready.
func serve(cfg *embed.Config) (*embed.Etcd, error) {
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return nil, err
	}
	select {
	case <-e.Server.ReadyNotify():
		return e, nil
	case <-time.After(30 * time.Second):
		e.Close()
		return nil, errors.New("etcd does not start")
	}
}

// runMember runs a member until its standard input is closed.
func runMember(text string) error {
	var m member
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return err
	}
	if _, err := serve(m.config()); err != nil {
		return err
	}
	fmt.Println("ready")
	_, err := io.Copy(io.Discard, os.Stdin)
	return err
}

// newMembers returns the n members of a cluster on loopback. It does not start them.
func newMembers(t testing.TB, n int) []*member {
	t.Helper()
	members := make([]*member, n)
	cluster := ""
	for i := range members {
		m := &member{Name: fmt.Sprint("m", i), Dir: t.TempDir(), Peer: storetest.FreeAddr(t), Client: storetest.FreeAddr(t)}
		cluster += fmt.Sprintf(",%s=http://%s", m.Name, m.Peer)
		members[i] = m
	}
	for _, m := range members {
		m.Cluster = cluster[1:]
	}
	return members
}

// startServer runs a cluster with one member in this process, and returns its host:port.
func startServer(t testing.TB, change ...func(*embed.Config)) string {
	t.Helper()
	for try := 1; ; try++ {
		m := newMembers(t, 1)[0]
		cfg := m.config()
		cfg.UnsafeNoFsync = true // for speed; these tests do not restart the machine
		for _, f := range change {
			f(cfg)
		}
		e, err := serve(cfg)
		if err == nil {
			t.Cleanup(e.Close)
			return m.Client
		}
		if try == 5 || !errors.Is(err, syscall.EADDRINUSE) { // try again only if another process has taken the port
			t.Fatal(err)
		}
	}
}

// startCluster runs a cluster whose members are separate processes.
func startCluster(t *testing.T, n int) []*member {
	t.Helper()
	members := newMembers(t, n)
	startAll(t, members...)
	return members
}

// startAll starts or restarts members, and waits until they are ready.
func startAll(t *testing.T, members ...*member) {
	t.Helper()
	var wg sync.WaitGroup
	for _, m := range members {
		wait := m.start(t)
		wg.Go(func() {
			if err := wait(); err != nil {
				t.Errorf("member %s does not start: %v", m.Name, err)
			}
		})
	}
	wg.Wait()
	if t.Failed() {
		t.FailNow()
	}
}

// start starts the process of a member. wait returns when the member is ready.
func (m *member) start(t *testing.T) (wait func() error) {
	t.Helper()
	text, err := json.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), memberEnv+"="+string(text))
	cmd.Stderr = t.Output()
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	m.kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = in.Close()
	})
	t.Cleanup(m.kill)
	return func() error {
		_, err := bufio.NewReader(out).ReadString('\n')
		return err
	}
}

// dialEtcd returns a client for administration.
func dialEtcd(t testing.TB, addrs ...string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: addrs, Logger: zap.NewNop(), Context: context.WithoutCancel(t.Context())})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func open(t testing.TB, cfg etcd.Config) *etcd.Store {
	t.Helper()
	s, err := etcd.Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// service returns a replica of the bootstrap service with its own store.
func service(t testing.TB, cfg etcd.Config) *bootstrap.Service {
	t.Helper()
	svc := bootstrap.NewService(open(t, cfg), bootstrap.Options{})
	t.Cleanup(func() { _ = svc.Close() })
	return svc
}
