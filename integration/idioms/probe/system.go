package main

import (
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

func (*node) Signal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	defer signal.Stop(signals)
	select {
	case <-signals:
	case <-time.After(time.Millisecond):
	}
}

// Listen opens a port that nobody uses, as for pprof.
func (n *node) Listen() {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	n.onClose(listener.Close)
	go http.Serve(listener, nil)
	time.Sleep(10 * time.Millisecond)
}

func (*node) Upper(text string) (string, error) {
	tr := exec.Command("tr", "a-z", "A-Z")
	tr.Stdin = strings.NewReader(text)
	out, err := tr.Output()
	return string(out), err
}

func (*node) Zeros(count string) (int, error) {
	out, err := exec.Command("head", "-c", count, "/dev/zero").Output()
	return len(out), err
}

func (*node) Asset() (string, error) {
	text, err := os.ReadFile(filepath.Join(filepath.Dir(must(os.Executable())), "asset.txt"))
	return string(text), err
}

func (*node) Fatal() { log.Fatal("out of luck") }

// Flock takes a file lock that only the exit of the process releases.
func (n *node) Flock() error {
	file := must(os.Create(n.path("lock")))
	n.onClose(file.Sync) // also keeps the garbage collector from closing it
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// MapMuch maps more of a file than a slot has addresses for.
func (n *node) MapMuch() error {
	file := must(os.Create(n.path("much")))
	n.onClose(file.Close)
	_, err := syscall.Mmap(int(file.Fd()), 0, 128<<30, syscall.PROT_READ, syscall.MAP_SHARED)
	return err
}

func (*node) Spin() {
	for {
	}
}
