package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"time"
)

// flow leaves and enters functions in every way: by goroutine switches within nested loops, growing
// stacks, panics, iterators and garbage collection.
func flow() {
	results := make(chan int)
	for n := range 4 {
		go func() { results <- tangle(n) + deep(2000*n) }()
	}
	for range 4 {
		say("%d", <-results)
	}
	for n := range 5 {
		say("%v", survive(n))
	}
	for n := range slices.Values([]int{1, 2, 3}) {
		defer fmt.Println("deferred", n)
		runtime.GC()
		time.Sleep(100 * time.Millisecond)
	}
	if len(os.Args) > 2 {
		panic(os.Args[2])
	}
}

func tangle(n int) (sum int) {
outer:
	for i := range 20 {
		for j := 0; j < i; j++ {
			switch rand.IntN(6) {
			case 0:
				continue outer
			case 1:
				time.Sleep(10 * time.Millisecond)
			case 2:
				runtime.Gosched()
				goto next
			}
			sum += i * j
		next:
			sum += n
		}
	}
	return sum
}

func deep(n int) int {
	var frame [40]int
	if frame[n%40] = n; n == 0 {
		time.Sleep(50 * time.Millisecond)
		return 0
	}
	return deep(n-1) + frame[(n*7)%40]
}

func survive(n int) (err error) {
	for range n {
		defer func() {
			if r := recover(); r != nil {
				time.Sleep(time.Millisecond)
				err = fmt.Errorf("recovered: %v", r)
			}
		}()
	}
	var pointer *int
	switch n {
	case 1:
		*pointer = 1
	case 2:
		_ = os.Args[n+100]
	case 3:
		_ = 1 / (n - 3)
	case 4:
		panic("on purpose")
	}
	return errors.New("no panic")
}
