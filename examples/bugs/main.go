// Command bugs is a lab with eleven small programs. Each has a bug, and a twin without it. A suite
// chooses one with "env PROGRAM = NAME", and "env TWIN = buggy" or "env TWIN = fixed".
package main

import (
	"peerlab.example/peerlab"
)

func main() {
	peerlab.Main(newBackup, newHints, newIndex, newLease, newLedger, newMirror, newPermit, newSet, newTicket, newTombstone, newVote)
}

// cluster has the names of the peers in all suites.
var cluster = []string{alice, bob, carol}

const alice, bob, carol = "alice", "bob", "carol"
