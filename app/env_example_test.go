package app_test

import (
	"cmp"
	"fmt"

	"peerlab.example/peerlab/app"
)

func ExampleGetenv() {
	var peer app.Peer = withEnv{env: map[string]string{"READS": "local"}} // in a suite: env READS = local

	fmt.Println(cmp.Or(app.Getenv(peer, "READS"), "quorum"))
	fmt.Println(cmp.Or(app.Getenv(peer, "WRITES"), "quorum"))
	// Output:
	// local
	// quorum
}

// withEnv is a peer that offers only its environment.
type withEnv struct {
	app.Peer
	env map[string]string
}

func (p withEnv) Getenv(name string) string { return p.env[name] }
