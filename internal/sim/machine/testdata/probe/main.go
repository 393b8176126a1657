// Probe shows how a system behaves. It runs on Linux and on a machine, and both must print the same.
// Its argument is the name of a probe; without one, it lists the names.
//
// A probe may use loopback and the working directory. Its result must not depend on how fast it runs.
package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

const ms = time.Millisecond

// probes has the probes of all files, by name.
var probes = map[string]func() string{}

func main() {
	if len(os.Args) < 2 {
		fmt.Println(strings.Join(slices.Sorted(maps.Keys(probes)), "\n"))
		return
	}
	fmt.Println(probes[os.Args[1]]())
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// last returns the last part of an error.
func last(err error) string {
	if err == nil {
		return "ok"
	}
	parts := strings.Split(err.Error(), ": ")
	return parts[len(parts)-1]
}

func errOf[T any](_ T, err error) string { return last(err) }

func join(v ...any) string { return strings.TrimSpace(fmt.Sprintln(v...)) }
