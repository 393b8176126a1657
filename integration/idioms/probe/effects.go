package main

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"peerlab.example/peerlab/app"
)

// Buffer writes to the file "data" through a buffer that only Close flushes.
func (n *node) Buffer(text string) {
	buffer := bufio.NewWriter(must(os.OpenFile(n.path("data"), os.O_WRONLY, 0)))
	n.onClose(buffer.Flush)
	must(buffer.WriteString(text))
}

// later causes an effect in Close, and repeatedly once the file "trigger" exists. It ignores errors, so
// that it keeps trying.
func (n *node) later(effect func()) {
	n.onClose(func() error { effect(); return nil })
	go func() {
		for range time.Tick(10 * time.Millisecond) {
			if _, err := os.Stat(n.path("trigger")); err == nil {
				effect()
			}
		}
	}()
}

// LaterFiles writes three files: by name, through an open file, and through an os.Root.
func (n *node) LaterFiles(dir, text string) {
	dir = n.path(dir)
	check(os.MkdirAll(dir, 0o700))
	file, root := must(os.Create(filepath.Join(dir, "open"))), must(os.OpenRoot(dir))
	n.later(func() {
		os.WriteFile(filepath.Join(dir, "name"), []byte(text), 0o600)
		file.WriteAt([]byte(text), 0)
		root.WriteFile("root", []byte(text), 0o600)
	})
}

// Files returns the names and contents of the files in a directory.
func (n *node) Files(dir string) (list string) {
	for _, entry := range must(os.ReadDir(n.path(dir))) {
		list += fmt.Sprintf("%s(%s)", entry.Name(), n.Read(filepath.Join(dir, entry.Name())))
	}
	return list
}

func (n *node) LaterEvent(life string) { n.later(func() { app.Emit(n.peer, "seen", "by", life) }) }

func (n *node) LaterOutput(life string) {
	n.later(func() {
		fmt.Println("event=seen by=" + life)
		fmt.Fprintln(os.Stderr, "event=seen by="+life)
	})
}

func (n *node) LaterPacket(to, life string) {
	socket := must(n.peer.ListenPacket("probe"))
	n.later(func() { socket.WriteTo([]byte(life), app.Addr{Member: to, Service: "probe"}) })
}

// WatchPackets emits an event for each packet.
func (n *node) WatchPackets() {
	socket := must(n.peer.ListenPacket("probe"))
	go func() {
		packet := make([]byte, 16)
		for {
			size, _, err := socket.ReadFrom(packet)
			if err != nil {
				return
			}
			app.Emit(n.peer, "seen", "by", string(packet[:size]))
		}
	}()
}
