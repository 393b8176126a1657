package guest

// edit is a small change of a file in the standard library. from must occur exactly once.
type edit struct{ file, from, to string }

// edits are the changes that do not need a whole file in the folder overlay.
var edits = []edit{
	// The network.

	// Files and signals.
	{"os/signal/signal.go", "\n\tsignalWaitUntilIdle()\n", "\n"}, // it waits for a loop that our signal_unix.go does not have

	// What libraries need from Unix.

	// Random numbers and the order of goroutines.
	{"math/rand/rand.go", " runtime.rand\n", " runtime.machineRand\n"},
	{"math/rand/v2/rand.go", " runtime.rand\n", " runtime.machineRand\n"},
}
