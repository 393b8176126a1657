// Command paxos is a lab with a key/value store on Multi-Paxos, with a write-ahead log, snapshots, a stable
// leader, and leases for reads. A suite can plant one of six mistakes.
//
// Each block "if n.mistake == …" is one mistake. Without these blocks, the protocol is correct.
package main

import (
	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

// mistakes are the values of the variable MISTAKE.
var mistakes = []string{
	"none",
	"promise-not-saved",      // a promise reaches the disk only with the next vote
	"commit-ignores-ballot",  // a follower takes its own vote as chosen, whatever its ballot
	"lease-from-reply",       // a lease counts from the reply, not from the request
	"accept-keeps-promise",   // only a prepare raises the promise
	"promise-hides-snapshot", // a promise does not say that votes were compacted
	"vote-outside-lock",      // the lock is released between checking a ballot and voting
}

func main() {
	peerlab.Main(app.New("kv", start,
		app.Func("kv get KEY", "read a value", (*node).get),
		app.Func("kv set KEY VALUE", "store a value", (*node).set),
	))
}
