package app_test

import (
	"cmp"
	"fmt"
	"time"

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

func ExampleSetting() {
	var peer app.Peer = withEnv{env: map[string]string{"PERIOD": "1.5s", "SYNC": "maybe"}}

	fmt.Println(app.Setting(peer, "PERIOD", time.Second))
	fmt.Println(app.Setting(peer, "R", 3))
	fmt.Println(app.Setting(peer, "SYNC", true))
	// Output:
	// 1.5s <nil>
	// 3 <nil>
	// true invalid setting SYNC: "maybe" is not true or false
}

// withEnv is a peer that offers only its environment.
type withEnv struct {
	app.Peer
	env map[string]string
}

func (p withEnv) Getenv(name string) string { return p.env[name] }
