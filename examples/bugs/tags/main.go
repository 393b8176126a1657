// Command tags is a lab with replicated sets that every peer may change, also while it is cut off. A suite can
// plant one of six mistakes.
//
// For each item, the write with the highest Lamport time wins. A peer numbers its writes, and pushes them to the
// others. Peers also pull what their version vector lacks, page by page. That vector is the acknowledgement:
// a tombstone is reaped when all peers have it, and no concurrent write can still arrive.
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
	"push-skips-gap",         // a push raises the version vector across a gap
	"late-add-accepted",      // an old entry is merged again after its tombstone has gone
	"merge-not-saved",        // merged entries are acknowledged while they are still in a buffer
	"pull-never-ends",        // an error on a later page leaves the exchange marked as running (liveness)
	"reap-before-concurrent", // a tombstone goes although a concurrent write is still under way
	"retry-for-ever",         // a push to a member that has restarted is retried for ever (a leak)
}

func main() {
	peerlab.Main(app.New("tags", start,
		app.Func("tags add SET ITEM", "add an item", (*node).add),
		app.Func("tags remove SET ITEM", "remove an item", (*node).remove),
		app.Func("tags list SET", "list the items", (*node).list),
		app.Func("tags tombstones", "count the tombstones", (*node).tombstones),
	))
}
