package main

import (
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"
	"time"
)

var (
	hoarded []any
	buffers sync.Pool
)

// hoard (keep or free) takes 3 sockets, 5 goroutines and 1 MiB in each second. It also leaves garbage, and a buffer
// in a pool.
func hoard() {
	for range time.Tick(time.Second) {
		done := make(chan struct{})
		for range 5 {
			go func() { <-done }()
		}
		var sockets []net.PacketConn
		for range 3 {
			sockets = append(sockets, must(net.ListenPacket("udp", ":0")))
		}
		buffers.Put(new([1 << 19]byte))
		if hoarded = append(hoarded, sockets, make([]byte, 1<<20)); os.Args[2] == "free" {
			for _, s := range sockets {
				must(0, s.Close())
			}
			close(done)
			hoarded = nil
		}
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		say("%d collections, %d bytes, at %d", stats.NumGC, stats.TotalAlloc, time.Now().UnixNano())
	}
}

// grow (MiB) fills that much memory once in each second.
func grow() {
	size := must(strconv.Atoi(os.Args[2])) << 20
	b := make([]byte, size)
	for round := 1; ; round++ {
		for i := 0; i < size; i += 4096 {
			b[i] = byte(round)
		}
		time.Sleep(time.Second)
	}
}
