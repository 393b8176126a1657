// Withc makes system calls in C. The first argument selects them.
package main

// void look(void); void save(void); int call(int); void post(void); int await(void); long fill(int);
// void handle(void);
import "C"

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"time"
)

func main() {
	switch os.Args[1] {
	case "look":
		C.look()
	case "save":
		C.save()
	case "handle":
		C.handle()
	case "wait":
		begin := time.Now()
		time.AfterFunc(time.Second, func() { runtime.GC(); C.post() })
		for range 2 {
			fmt.Println(C.await(), time.Since(begin).Round(time.Second))
		}
	case "fill":
		r, w, _ := os.Pipe()
		begin := time.Now()
		time.AfterFunc(time.Second, func() { io.Copy(io.Discard, r) })
		fmt.Println(C.fill(C.int(w.Fd())), time.Since(begin).Round(time.Millisecond), w.Close())
	case "callbacks":
		var all sync.WaitGroup
		var results []C.int
		for i := range 5 {
			all.Go(func() { n := C.call(C.int(i)); results = append(results, n) })
			time.Sleep(time.Millisecond)
		}
		all.Wait()
		fmt.Println(results)
	}
}

//export back
func back(C.int) { time.Sleep(time.Second); runtime.GC() }
