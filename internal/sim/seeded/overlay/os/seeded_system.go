//go:build peerlab_seeded

// This file is added to Go's package os. All peers of a --fast run share one process, so their
// output, file changes and subprocesses go through the seeded.System of the caller's group.

package os

import "runtime"

// seededDiscards reports whether the caller's changes of a file must be discarded, as they are
// after its peer was killed.
func seededDiscards(path string) bool {
	system := runtime.SeededSystemOfCaller()
	return system != nil && system.Discards(path)
}

func (f *File) seededDiscards() bool { return f != nil && f.file != nil && seededDiscards(f.name) }

// seededWrite is called before a write. It reports whether it has handled the write, by passing it
// to the peer's log or by discarding it.
func (f *File) seededWrite(b []byte) bool {
	if f != nil && f.file != nil && (f.name == "/dev/stdout" || f.name == "/dev/stderr") {
		return runtime.SeededPrint(b)
	}
	return f.seededWriteAt()
}

// seededWriteAt lets a write take time, and reports whether it must be discarded.
func (f *File) seededWriteAt() bool {
	if f != nil && f.file != nil && f.seededSyncs {
		runtime.SeededSync()
	} else {
		runtime.SeededWrite()
	}
	return f.seededDiscards()
}

// seededTrackProcess gets the results of startProcess, and returns them. It arranges to kill the
// subprocess when its peer dies, unless all peers share it.
func seededTrackProcess(p *Process, err error) (*Process, error) {
	if err == nil {
		runtime.SeededAddChildren(1)
		if system := runtime.SeededSystemOfCaller(); system != nil && !runtime.SeededInSharedGroup() {
			system.AtExit(p.Kill)
		}
	}
	return p, err
}
