package membership

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
)

// keys returns a value for Config.Keys. Each letter of tokens gives one key.
func keys(tokens string) func() []cipher.AEAD {
	var all []cipher.AEAD
	for _, letter := range []byte(tokens) {
		block, err := aes.NewCipher(bytes.Repeat([]byte{letter}, 32))
		if err != nil {
			panic(err)
		}
		key, err := cipher.NewGCMWithRandomNonce(block)
		if err != nil {
			panic(err)
		}
		all = append(all, key)
	}
	return func() []cipher.AEAD { return all }
}

// sealOf returns the seal of a peer. id is one character, which is repeated.
func sealOf(group, id, tokens string) *sealer {
	cfg := Config{Group: group}
	if tokens != "" {
		cfg.Keys = keys(tokens)
	}
	return newSealer(cfg, strings.Repeat(id, idInName))
}

// TestRecordedPackets checks that only the receiver of a packet can open it, and only for a while.
func TestRecordedPackets(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		bob := sealOf("lab", "1", "a")
		b := sealOf("lab", "2", "a").sealPacket([]byte("hello"), nodeName("bob", "11111111"))
		if got, err := bob.openPacket(b); string(got) != "hello" || err != nil {
			t.Errorf("a new packet: %q, %v", got, err)
		}
		if _, err := sealOf("lab", "3", "a").openPacket(b); !errors.Is(err, errEarlierPeer) {
			t.Errorf("a packet for another peer: got %v, want errEarlierPeer", err)
		}
		b[len(b)-1]++
		if _, err := bob.openPacket(b); !errors.Is(err, errOtherToken) {
			t.Errorf("a changed packet: got %v, want errOtherToken", err)
		}
		b[len(b)-1]--
		<-time.After(maxAhead + 2*time.Second)
		if _, err := bob.openPacket(b); !errors.Is(err, errOtherClock) {
			t.Errorf("an old packet: got %v, want errOtherClock", err)
		}
		// The hello of a stream has the same limit. So a peer with a wrong clock learns the reason
		// when it joins.
		hello, _ := talk(t, pack(msgPing, struct{}{}))
		<-time.After(maxAhead + 2*time.Second)
		here, there := net.Pipe()
		go func() { _, _ = here.Write(hello[0]) }()
		if _, err := bob.accept(there); !errors.Is(err, errOtherClock) {
			t.Errorf("the hello of an old stream: got %v, want errOtherClock", err)
		}
	})
}

// recorder is a connection that records all writes.
type recorder struct {
	net.Conn
	sent [][]byte
}

func (r *recorder) Write(b []byte) (int, error) {
	r.sent = append(r.sent, slices.Clone(b))
	return r.Conn.Write(b)
}

// talk sends a message over a new stream. It returns the recorded writes, and what the other end
// read.
func talk(t *testing.T, message []byte) (sent [][]byte, heard []byte) {
	t.Helper()
	here, there := net.Pipe()
	out := make(chan []byte, 1)
	go func() {
		b, err := receive(there)
		if err != nil {
			b = []byte(err.Error())
		}
		out <- b
	}()
	r := &recorder{Conn: here}
	s, err := sealOf("lab", "2", "a").dial(r)
	if err != nil {
		t.Fatal(err)
	}
	s.t = testTransport()
	if _, err := s.Write(message); err != nil {
		t.Fatal(err)
	}
	_ = here.Close()
	return r.sent, <-out
}

// testGuard returns the guard of a peer without a network.
func testGuard() *guard {
	n := &Peer{leaves: newLeaveCache(), view: newView(memberNamed("me0"), lanTuning), queue: newJobQueue()}
	t := lanTuning()
	n.tuning.Store(&t)
	return newGuard(n)
}

// testTransport returns a transport for streams of tests.
func testTransport() *transport { return &transport{guard: testGuard()} }

// receive accepts a stream and reads the message.
func receive(c net.Conn) ([]byte, error) {
	s, err := sealOf("lab", "1", "ba").accept(c)
	if err != nil {
		return nil, err
	}
	s.t = testTransport()
	return io.ReadAll(s)
}

// TestRecordedStreams checks that a recorded message cannot be used in another stream.
func TestRecordedStreams(t *testing.T) {
	t.Parallel()
	message := pack(msgPing, struct{ Node string }{strings.Repeat("x", 100_000)})
	sent, heard := talk(t, message)
	if !bytes.Equal(heard, message) {
		t.Fatalf("the other end read %.100q", heard)
	}
	here, there := net.Pipe()
	go func() { // the attacker
		_, _ = here.Write(sent[0])
		_, _ = io.ReadFull(here, make([]byte, 1+28))
		_, _ = here.Write(sent[1])
		_ = here.Close()
	}()
	if b, err := receive(there); len(b) > 0 || !errors.Is(err, errChanged) {
		t.Errorf("a recorded stream: got %q, %v; want no data and errChanged", b, err)
	}
}

// TestUnfinishedStreams checks that a peer reads little from a stranger that does not know the key.
// memberlist alone would keep up to 20 MB.
func TestUnfinishedStreams(t *testing.T) {
	t.Parallel()
	s := sealOf("lab", "1", "a")
	here, there := net.Pipe()
	read := make(chan int, 1)
	go func() {
		n, _ := here.Write(append(append(slices.Clone(s.header), sealed), make([]byte, 1<<20)...))
		read <- n
	}()
	if _, err := s.accept(there); !errors.Is(err, errOtherToken) {
		t.Errorf("got %v, want errOtherToken", err)
	}
	_ = there.Close()
	if n := <-read; n > 100 {
		t.Errorf("accept read %d bytes of a stranger", n)
	}
}

// TestRefusals checks that both ends learn why they cannot talk.
func TestRefusals(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(*Config)
		want   string
	}{
		{"group", func(c *Config) { c.Group = "other" }, "it belongs to another group"},
		{"token", func(c *Config) { c.Keys = keys("b") }, "it uses another token"},
		{"no token", func(c *Config) { c.Keys = nil }, "only one of the two peers has a token"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			inLab(t, "lan", func(t *testing.T, l *lab) {
				a := l.start("alice", func(c *Config) { c.Keys = keys("a") })
				b := l.start("bob", func(c *Config) { c.Keys = keys("a"); tt.change(c) })
				for _, way := range [][2]*peer{{a, b}, {b, a}} {
					if _, err := way[0].Join(t.Context(), []string{way[1].Addr()}); err == nil || !strings.HasSuffix(err.Error(), ": "+tt.want) {
						t.Errorf("got %v, want %s", err, tt.want)
					}
					if way[1].Stats().Strangers == 0 {
						t.Error("the refusal is not counted")
					}
				}
			})
		})
	}
}

// TestEarlierVersion checks that a peer with protocol 1 gets an answer that its memberlist
// understands.
func TestEarlierVersion(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		a := l.start("alice")
		c, err := l.net.Host("10.9.9.9").Dial(t.Context(), network.Streams, a.Addr())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write(append([]byte{244, 15}, "peerlab/default\x06state"...)); err != nil {
			t.Fatal(err)
		}
		first := make([]byte, 1)
		if _, err := io.ReadFull(c, first); err != nil {
			t.Fatal(err)
		}
		err = readRejection(first[0], c)
		if want := "it runs " + thisVersion() + ", but this peer runs another version"; !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		_ = c.Close()
	})
}

// TestJunk checks that junk from strangers is counted and refused, and adds only one line a minute
// to the log.
func TestJunk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		s := &transport{strangers: rejectionLog{log: zerolog.New(&log)}}
		from := &net.UDPAddr{IP: net.IPv4(10, 0, 0, 9), Port: 1}
		for range 20_000 {
			_, err := sealOf("lab", "1", "a").openPacket([]byte("junk"))
			if s.logRejection(from, err) == nil {
				t.Fatal(err)
			}
			<-time.After(5 * time.Millisecond)
		}
		want := `{"level":"warn","total":1,"from":"10.0.0.9:1","message":"gossip refused: it does not use peerlab's gossip protocol"}
{"level":"warn","total":12001,"from":"10.0.0.9:1","message":"gossip refused: it does not use peerlab's gossip protocol"}
`
		if log.String() != want || s.strangers.total.Load() != 20_000 {
			t.Errorf("got %d refusals and this log, want 20000 refusals and two lines:\n%s", s.strangers.total.Load(), log.String())
		}
	})
}

// TestRotation changes the key of a group in steps, one member after the other.
func TestRotation(t *testing.T) {
	t.Parallel()
	inLab(t, "fast", func(t *testing.T, l *lab) {
		names := []string{"alice", "bob", "carol"}
		now := make([]atomic.Value, len(names))
		var peers []*peer
		for i, name := range names {
			now[i].Store(keys("a")())
			p := l.start(name, func(c *Config) { c.Keys = func() []cipher.AEAD { return now[i].Load().([]cipher.AEAD) } })
			peers = append(peers, p)
			p.join(peers[0])
		}
		for _, step := range []string{"ab", "ba", "b"} {
			for i := range now {
				now[i].Store(keys(step)())
				<-time.After(20 * time.Second)
				for _, p := range peers {
					if err := p.sees(app.Alive, names...); err != nil {
						t.Errorf("with the keys %s at %s: %v", step, names[i], err)
					}
				}
			}
		}
		for _, p := range peers {
			for _, name := range names {
				if got := p.events(name); strings.Contains(got, "suspected") {
					t.Errorf("events about %[2]s at %[1]s: got %[3]q, want no suspicion", p.Self().Name, name, got)
				}
			}
		}
		late := l.start("dave", func(c *Config) { c.Keys = keys("b") })
		late.join(peers[0])
	})
}

func FuzzSeal(f *testing.F) {
	s := sealOf("g", "1", "a")
	f.Add(s.sealPacket([]byte("hello"), "x~11111111"))
	f.Add(append(slices.Clone(s.header), plain, 3))
	f.Add([]byte("\xf4\x09peerlab/g\x06"))
	f.Add([]byte("\xf4\x0apeerlab3/g\x06"))
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, tokens := range []string{"", "a"} {
			s := sealOf("g", "1", tokens)
			_, _ = s.openPacket(b)
			here, there := net.Pipe()
			go func() { _, _ = io.Copy(io.Discard, here) }()
			go func() {
				_, _ = here.Write(b)
				_ = here.Close()
			}()
			if c, err := s.accept(there); err == nil {
				c.t = testTransport()
				_, _ = io.ReadAll(c)
			}
			_ = there.Close()
		}
	})
}
