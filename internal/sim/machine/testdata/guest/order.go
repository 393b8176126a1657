package main

import (
	"fmt"
	"os"
	"sync"
	"time"
)

// together runs a function in six goroutines, and returns the order in which they end.
func together(do func()) (order string) {
	var all sync.WaitGroup
	for i := range 6 {
		all.Go(func() {
			do()
			order += fmt.Sprint(i) // machines have one thread
		})
	}
	all.Wait()
	return order
}

// order shows in which order goroutines run, with a line for each reason. Further arguments are logged.
func order() {
	time.Sleep(time.Second)
	fmt.Println("start", together(func() {
		for _, line := range os.Args[2:] {
			fmt.Fprintln(os.Stderr, line)
		}
	}))
	at := time.Now().Add(time.Second)
	fmt.Println("timers", together(func() { time.Sleep(time.Until(at)) }))
	gate := make(chan struct{})
	time.AfterFunc(time.Second, func() { close(gate) })
	fmt.Println("channel", together(func() { <-gate }))
	f, steps := must(os.Create("steps")), ""
	together(func() {
		for range 4 {
			steps += "("
			must(f.WriteString("x"))
			steps += ")"
		}
	})
	fmt.Println("writes", steps)
}

// save writes a file and syncs it.
func save() {
	f := must(os.Create("saved"))
	syncDir(".")
	must(f.WriteString("data"))
	fmt.Println("written")
	must(0, f.Sync())
	fmt.Println("synced")
	idle()
}

// found shows what save has left.
func found() { fmt.Printf("found %q\n", must(os.ReadFile("saved"))) }
