// Command probe has an application whose state depends on every detail of a run.
package main

import (
	"context"
	"fmt"
	"hash/crc32"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"time"

	"example/votes"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/peer"
)

var salt uint32

func main() {
	salt = rand.Uint32()
	if len(os.Args) == 2 && os.Args[1] == "embedded" {
		_, err := peer.Start(context.Background(), peer.Config{Name: "alice"})
		log.Fatal(err)
	}
	peerlab.Main(newApp)
}

func newApp() app.App { return &probe{} }

type probe struct {
	peer app.Peer
	conn net.PacketConn

	mu     sync.Mutex
	digest uint32 // of all packets, with their order and times
	ticks  int
}

func (p *probe) Name() string { return "probe" }

func (p *probe) Start(_ context.Context, peer app.Peer) (err error) {
	p.peer = peer
	if p.conn, err = peer.ListenPacket("probe"); err != nil {
		return err
	}
	go p.receive()
	for range 2 {
		go func() {
			for p.tick() {
				time.Sleep(100 * time.Millisecond)
			}
		}()
	}
	return nil
}

func (p *probe) Stop(context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ticks = -1
	return p.conn.Close()
}

// tick sends a packet to each member, in the order of a map. It returns false after Stop.
func (p *probe) tick() bool {
	members := map[string]bool{}
	for _, m := range p.peer.Members() {
		members[m.ID] = true
	}
	for id := range members {
		_, _ = p.conn.WriteTo(fmt.Append(nil, rand.Uint32()^salt), app.Addr{Member: id, Service: "probe"})
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ticks >= 0 {
		p.ticks++
	}
	return p.ticks >= 0
}

func (p *probe) receive() {
	for buf := make([]byte, 100); ; {
		n, _, err := p.conn.ReadFrom(buf)
		if err != nil {
			return
		}
		p.mu.Lock()
		p.digest = crc32.Update(p.digest, crc32.IEEETable, fmt.Append(buf[:n:n], time.Now().UnixNano()))
		p.mu.Unlock()
	}
}

func (p *probe) Commands() []app.Spec {
	command := func(name string, run func() any) app.Spec {
		return app.Spec{Name: "probe " + name, Summary: name, Run: func(context.Context, *app.Env, app.Args) (any, error) {
			return run(), nil
		}}
	}
	return []app.Spec{
		command("state", p.state), command("print", p.print), command("race", race), command("socket", socket),
		{Name: "probe seventh", Summary: "seventh", Run: p.inSeventhRound},
		command("vote", func() any { return votes.Won(7, 8, 9) }),
		command("count", count), command("id", func() any { return p.peer.Self().ID }),
		command("pid", func() any { return os.Getpid() }), command("sync", p.syncOften),
		command("leak", leak), command("linger", linger), command("pool", growPool), command("shards", startShards),
		command("lock", func() any { p.mu.Lock(); return nil }),
		command("fatal", func() any { log.Fatal("on purpose"); return nil }),
		command("panic", func() any { go panic("on purpose"); return nil }),
	}
}

func (p *probe) state() any {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Sprintf("ticks=%d digest=%x", p.ticks, p.digest)
}

// inSeventhRound prints true for 100 ms, in which the peer has no event.
func (p *probe) inSeventhRound(_ context.Context, env *app.Env, _ app.Args) (any, error) {
	p.mu.Lock()
	ticks := p.ticks
	p.mu.Unlock()
	_, err := fmt.Fprintln(env.Out, ticks == 14)
	return nil, err
}

func (p *probe) print() any {
	dir, _ := p.peer.Dir()
	fmt.Print("from ")
	fmt.Println("fmt")
	log.Println("from log in", dir)
	logger := p.peer.Logger()
	logger.Info().Msg("by the logger")
	return nil
}

// syncOften returns the tenths of a second that 2,200 syncs take.
func (p *probe) syncOften() any {
	dir, _ := p.peer.Dir()
	file, _ := os.Create(dir + "/synced")
	defer file.Close()
	start := time.Now()
	for range 2200 {
		file.Sync()
	}
	return int(time.Since(start).Round(100*time.Millisecond) / (100 * time.Millisecond))
}

func race() any {
	n := 0
	var both sync.WaitGroup
	both.Go(func() { n++ })
	both.Go(func() { n-- })
	both.Wait()
	return n
}

func socket() any {
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	return err == nil && c.Close() == nil
}

var calls int

func count() any {
	calls++
	return calls
}

// These commands leave goroutines behind.

func leak() any {
	go awaitReply(make(chan int))
	return nil
}

func awaitReply(reply chan int) { <-reply }

// linger starts a goroutine that ends after the run. The first one panics then.
func linger() any {
	first := count() == 1
	go func() {
		time.Sleep(30 * time.Second)
		if first {
			panic("too late")
		}
	}()
	return nil
}

var jobs = make(chan int)

func growPool() any {
	go func() { <-jobs }()
	return nil
}

func startShards() any {
	for range 50 {
		go func() { time.Sleep(time.Hour) }()
	}
	return nil
}
