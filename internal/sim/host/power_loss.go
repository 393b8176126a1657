package host

import (
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
)

// This file records what power losses took. The coordinator does not learn of it, so it cannot
// change a run.

// runTime returns the current time as the record counts it.
func (l *simulatedLab) runTime(w *machine.World) time.Duration { return w.Now() - l.trace.runStart }

// cutPower takes the unsynced data from a machine's disk, or with torn a part of it.
func (l *simulatedLab) cutPower(m *machine.Machine, torn bool) {
	lost := m.LosePower(torn)
	if len(lost) == 0 {
		return
	}
	l.write(record.Change{PowerLoss: &record.PowerLoss{
		Peer: m.Name, At: lost[0].At - l.trace.runStart, Count: len(lost),
		Files: phrase.Each(lost[:min(len(lost), record.MaxLostFiles)], recordedFile),
	}})
}

// noteReadLost records that a program has read a file that a power loss had changed.
func (l *simulatedLab) noteReadLost(w *machine.World, from *machine.Process, f *machine.LostFile) {
	read := &record.LostRead{Peer: from.Machine.Name, LostAt: f.At - l.trace.runStart, File: recordedFile(f)}
	read.File.Read = l.runTime(w)
	l.write(record.Change{LostRead: read})
}

func recordedFile(f *machine.LostFile) record.LostFile {
	return record.LostFile{
		Path:   phrase.Shorten(phrase.Clean(strings.TrimPrefix(f.Path, sim.DataDir+"/"))),
		Undone: f.Undone, Bytes: f.Bytes, SizeBefore: f.SizeBefore, SizeAfter: f.SizeAfter,
	}
}
