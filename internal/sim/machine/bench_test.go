package machine

import (
	"bytes"
	"net/netip"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// crowd starts n machines that do nothing, and lets them boot.
func crowd(b *testing.B, n int) *lab {
	l := newLab(b, 1)
	for i := range n {
		ip := netip.AddrFrom4([4]byte{10, 1, byte(i >> 8), byte(i)})
		l.start(ip, "idle")
	}
	l.Run(time.Second)
	return l
}

// BenchmarkStart shows the time for a machine to boot, and its memory.
func BenchmarkStart(b *testing.B) {
	crowd(b, 1).Close()
	for b.Loop() {
		l := crowd(b, 1)
		b.ReportMetric(float64(l.Processes()[0].Usage.Memory)/1e6, "MB")
		l.Close()
	}
}

// BenchmarkFork copies ten machines, and lets them go on.
func BenchmarkFork(b *testing.B) {
	l := crowd(b, 10)
	for b.Loop() {
		c := l.Fork()
		for _, p := range c.Processes() {
			p.scheduleResume()
		}
		c.Run(2 * time.Second)
		c.Close()
	}
}

// BenchmarkMessage sends packets and lines back and forth.
func BenchmarkMessage(b *testing.B) {
	for protocol, addr := range map[string]string{"udp": "10.0.0.1:53", "tcp": "10.0.0.1:7000"} {
		b.Run(protocol, func(b *testing.B) {
			l := newLab(b, 1)
			l.start(alice, "serve")
			l.Run(time.Second)
			l.start(bob, "echo", protocol, addr)
			l.Run(2 * time.Second)
			sends := 0
			l.SetConditions(func(netip.Addr, netip.Addr) transit.Conditions {
				sends++
				return transit.Conditions{Delay: 300 * time.Microsecond}
			})
			for b.Loop() {
				for before := sends; sends < before+2; {
					l.Run(l.Now() + time.Millisecond)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(sends), "ns/message")
		})
	}
}

// BenchmarkAppend writes records to a log, and syncs each one.
func BenchmarkAppend(b *testing.B) {
	for name, size := range map[string]int64{"100B": 100, "1MiB": 1 << 20} {
		b.Run(name, func(b *testing.B) {
			n, record := play("file log").root.entries["log"], bytes.Repeat([]byte("x"), int(size))
			b.SetBytes(size)
			for at := int64(0); b.Loop(); at = (at + size) % (64 << 20) {
				n.write(record, at)
				n.sync(allBlocks)
			}
		})
	}
}
