package main

import (
	"flag"
	"syscall"
	"testing"
	"time"
)

var peers = flag.Int("peers", 200, "the number of peers in BenchmarkSpread")

// BenchmarkSpread runs the scenario of spread.lab once on peerlab, and once on simnet. Without
// GOMAXPROCS, peerlab uses one thread, and simnet all.
//
//	GOMAXPROCS=2 go test -run '^$' -bench Spread -timeout 1h
func BenchmarkSpread(b *testing.B) {
	if cpu, _ := usage(syscall.RUSAGE_CHILDREN); cpu > 0 || b.N > 1 {
		b.Fatal("the peak of memory counts for the whole process; use -run '^$' -count 1 -benchtime 1x")
	}
	report := func(name string, s spread, cpu, memory float64) {
		b.ReportMetric(cpu, name+"-cpu-s")
		b.ReportMetric(memory, name+"-MB")
		b.ReportMetric(s.half*1000, name+"-half-ms")
		b.ReportMetric(s.last*1000, name+"-last-ms")
	}
	ours := onPeerlab(b, *peers, up/1e6)
	cpu, memory := usage(syscall.RUSAGE_SELF)
	workerCPU, workerMemory := usage(syscall.RUSAGE_CHILDREN)
	report("peerlab", ours, cpu+workerCPU, memory+workerMemory)

	theirs := onSimnet(b, *peers) // in this process, which has needed little memory so far
	totalCPU, memory := usage(syscall.RUSAGE_SELF)
	report("simnet", theirs, totalCPU-cpu, memory)
}

// usage returns the CPU time so far, and the peak of memory.
func usage(who int) (seconds, megabytes float64) {
	var u syscall.Rusage
	_ = syscall.Getrusage(who, &u) // fails only for an unknown who
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds(), float64(u.Maxrss) * 1024 / 1e6
}
