package main

import (
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// released ends the loops. A test sets it from outside.
var released int32

// loop never lets anything else run. The argument says where in the stack it is.
func loop() {
	fmt.Printf("%p\n", &released)
	time.Sleep(time.Second)
	switch os.Args[2] {
	case "calls":
		for atomic.LoadInt32(&released) == 0 {
			nothing()
		}
	case "leaf":
		leaf()
	case "goroutine":
		go leaf()
		time.Sleep(time.Second)
	}
}

//go:noinline
func nothing() {}

var rounds [2]int32

//go:noinline
func leaf() {
	for p := &released; *p == 0; {
		rounds[*p&1]++
	}
}
