package inside

import (
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// This file makes each machine a crew.SimulatedDisk, so that suites can inject disk faults. Each
// method sends a request to the host, the process that simulates the machines. The host writes its
// answers to one file, so the mutex reading is held until that file has been read.

func (m machine) FailSyncs(fail bool)            { ask(sim.FailSyncs, m.name, strconv.FormatBool(fail)) }
func (m machine) DelaySyncs(delay time.Duration) { ask(sim.DelaySyncs, m.name, delay.String()) }
func (m machine) SyncDisk()                      { ask(sim.SyncDisk, m.name, "") }

func (m machine) FaultySyncs() (counts crew.FaultySyncs) {
	m.all.reading.Lock()
	defer m.all.reading.Unlock()
	askFile(sim.FaultySyncs, m.name, sim.DiskFile, &counts)
	return counts
}

func (m machine) Corrupt(c crew.Corruption) (damage *crew.Damage) {
	m.all.reading.Lock()
	defer m.all.reading.Unlock()
	askJSON(sim.Corrupt, m.name, c)
	readAnswer(sim.DiskFile, &damage)
	return damage
}

// NoteReady implements crew.ReadyObserver. It makes the first start of an image durable.
func (m machine) NoteReady() {
	if spec := m.all.spec; len(spec.Images) > 0 && spec.Program.Of(m.name).HasImage() {
		ask(sim.SyncSetup, m.name, "")
	}
}
