package machine

import (
	"io"
	"net/netip"
	"slices"
	"time"
)

// This file has the facts with which an engine explains the failure of an unmodified program.

// FatalSignal describes the signal of which a process dies.
type FatalSignal struct {
	Program string
	Name    string // such as "SIGSEGV"
	Origin  string // such as "at parse (store+0x1145)" or "from process 102"; it may be ""
	IsCrash bool   // whether the signal shows a bug
}

// UndefinedBehavior is a finding of UBSan.
type UndefinedBehavior struct {
	Position string // such as "store.c:12:5"
	Text     string // such as "division by zero"
}

// ThreadWait describes what a thread does.
type ThreadWait struct {
	State string        // such as "in accept(port 80)" or "running"
	For   time.Duration // how long its call has been blocked, or 0
}

// ListenAddrs returns the addresses at which the machine accepts TCP connections, in sorted order.
func (m *Machine) ListenAddrs() (addrs []netip.AddrPort) {
	for _, sockets := range m.ports {
		for _, s := range sockets {
			if s.listens && s.protocol == TCP {
				addrs = append(addrs, s.local)
			}
		}
	}
	slices.SortFunc(addrs, netip.AddrPort.Compare)
	return slices.Compact(addrs)
}

// IsFirst reports whether p is the first process of its tree.
func (p *Process) IsFirst() bool { return p == p.first }

// ReportSignal calls World.Signaled.
func (p *Process) ReportSignal(s FatalSignal) {
	if w := p.world; w.Signaled != nil {
		w.Signaled(w, p, s)
	}
}

// ReportSanitizer calls World.SanitizerReported.
func (p *Process) ReportSanitizer(report string) {
	if w := p.world; w.SanitizerReported != nil {
		w.SanitizerReported(w, p, report)
	}
}

// ReportUndefined calls World.UndefinedReported.
func (p *Process) ReportUndefined(u UndefinedBehavior) {
	if w := p.world; w.UndefinedReported != nil {
		w.UndefinedReported(p, u)
	}
}

// Inspect returns the content of a regular file. No program notices these reads, and no fault
// affects them.
func (f *File) Inspect() io.ReaderAt { return inspectedFile{&File{inode: f.inode}} }

type inspectedFile struct{ file *File }

func (i inspectedFile) ReadAt(b []byte, at int64) (n int, err error) {
	switch f := i.file; {
	case at < 0:
	case f.RealPath() != "":
		n, _ = f.real.read(b, at)
	default:
		n = f.data.read(b, at)
	}
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}
