//go:build peerlab_seeded

// This file is added to Go's package runtime. It lets the writes and syncs of a peer take as long as on
// simulated machines, so that messages, timers and faults can arrive meanwhile.

package runtime

// SeededWrite is called before a write to a file. That takes half a microsecond on average, and a sleep cannot
// be shorter than a whole one. So only half of the writes sleep.
//
//go:noinline
func SeededWrite() {
	if gp := getg(); gp.waitsForDisk() && gp.draw(seededOrderStream)%2 == 0 {
		seededAwaitDisk(gp, 1)
	}
}

// SeededSync is called before a sync. It waits as long as an SSD needs.
//
//go:noinline
func SeededSync() {
	const least, spread = 100e3, 400e3 // nanoseconds
	if gp := getg(); gp.waitsForDisk() {
		seededAwaitDisk(gp, least+int64(gp.draw(seededOrderStream)%spread))
		gp.seeded.group.syncsLeft--
	}
}

// SkipDiskAfter makes the group's writes and syncs cost no more than a poll, after that many more syncs.
//
//go:noinline
func (group *SeededGroup) SkipDiskAfter(syncs int) { group.limitsSyncs, group.syncsLeft = true, syncs }

// waitsForDisk reports whether the writes and syncs of gp take time, as only those of peers do. The
// work of a sync.Once takes none, because any peer may be the one that does it.
func (gp *g) waitsForDisk() bool {
	return gp.takesTime() && gp.seeded.group.system != nil && !gp.seeded.noYield
}

// seededAwaitDisk sleeps for the duration of a write or a sync. That counts as an interruption, so
// a goroutine of a frozen group still goes on to release its locks.
func seededAwaitDisk(gp *g, nanoseconds int64) {
	r := &gp.seeded
	if r.group.limitsSyncs && r.group.syncsLeft <= 0 {
		seededPoll(seededReadCost)
		return
	}
	r.interrupted = true
	timeSleep(nanoseconds)
	r.interrupted = false
}
