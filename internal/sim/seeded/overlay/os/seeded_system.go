//go:build peerlab_seeded

// This file is added to Go's package os. It passes calls on to the seeded.System of the caller's group.

package os

import "runtime"

func seededDiscards(path string) bool {
	system := runtime.SeededSystemOfCaller()
	return system != nil && system.Discards(path)
}

func (f *File) seededDiscards() bool { return f != nil && f.file != nil && seededDiscards(f.name) }

// seededWrite reports whether it has handled a write.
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

func seededStarted(p *Process, err error) (*Process, error) {
	if err == nil {
		runtime.SeededChildren(1)
		if system := runtime.SeededSystemOfCaller(); system != nil && !runtime.SeededShares() {
			system.Own(p.Kill)
		}
	}
	return p, err
}
