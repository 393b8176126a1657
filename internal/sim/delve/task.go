// Package delve prepares the debugger Delve for a simulation, and tells its process what to run.
package delve

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"os"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	"peerlab.example/peerlab/internal/sim"
)

// Task tells a worker under Delve what to run.
type Task struct {
	sim.Task
	Suite, File     string // the name of the suite, and its path
	Guest, Compiled string // only for native machines; see guest.Guest
}

// Write encodes the task into a file, which the debugged process reads with Run.
func (t *Task) Write(file string) error {
	var data bytes.Buffer
	err := gob.NewEncoder(&data).Encode(t)
	return cmp.Or(err, os.WriteFile(file, data.Bytes(), 0o600))
}

// Run is called in the debugged process. It reads the task from a file, passes it to simulate, and
// shows the progress and the result on a screen.
func Run(file string, screen *terminal.Screen, simulate func(*Task, *record.Book) error) (passed bool, err error) {
	var t Task
	data, err := os.ReadFile(file)
	if err := cmp.Or(err, gob.NewDecoder(bytes.NewReader(data)).Decode(&t)); err != nil {
		return false, err
	}
	head := record.Run{Suite: t.Suite, File: t.File, Peers: t.Peers, Runner: sim.RunnerName, Seed: t.Spec.Seed}
	head.Settings = t.Spec.Engine.Settings()
	book := record.New(head, screen.Follow)
	if err := simulate(&t, book); err != nil {
		return false, err
	}
	screen.Summary(book.Run())
	return book.Run().OK(), nil
}
