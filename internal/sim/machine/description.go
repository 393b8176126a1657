package machine

// Description is an open file description, as in open(2): the file or socket that descriptors refer
// to. Standard input and output have both fields if they are a connection.
type Description struct {
	File   *File
	Socket *Socket
}

// Description returns what a descriptor refers to.
func (p *Process) Description(fd int32) Description {
	return Description{p.File(fd), p.socketBehind(fd)}
}

// Closed reports whether the last process has closed it.
func (d Description) Closed() bool {
	if d.File != nil {
		return d.File.holders == 0
	}
	return d.Socket.closed
}

// CanWait reports whether its events can change, unlike those of a regular file.
func (d Description) CanWait() bool {
	return d.Socket != nil || d.File.kind == pipe || d.File.kind == terminal
}

// Events returns the events that poll(2) would report for the description now.
func (d Description) Events() Events {
	switch {
	case d.Socket != nil:
		return d.Socket.events()
	case d.File.kind == pipe:
		return d.File.pipeEvents()
	}
	return Readable | Writable
}

// Edges has the counters that edge-triggered epoll needs. A socket that was already readable must
// be reported again when more data arrives, and only a changed counter shows that.
type Edges struct {
	Arrivals uint32 // of data, connections or errors
	Refusals uint32 // writes that did not fit, so that the writer waits for room
}

// Edges returns its counts so far.
func (d Description) Edges() Edges {
	if d.Socket != nil {
		return d.Socket.edges
	}
	return d.File.edges
}

// hold keeps a description open while a message on a Unix socket passes it (SCM_RIGHTS).
func (d Description) hold() {
	if d.File != nil {
		d.File.addHolder()
	} else {
		d.Socket.passing++
	}
}

// Drop releases the descriptions that a message on a Unix socket has carried. It closes those that
// nothing else keeps open.
func (m *Machine) Drop(passed []Passed) {
	for _, d := range passed {
		if d.File != nil {
			d.File.removeHolder()
			m.wakeHolders(d.File, nil)
		} else {
			d.Socket.passing--
			d.Socket.closeIfUnused()
		}
	}
}

// Adopt returns a new descriptor of the process for a description.
func (p *Process) Adopt(d Description) int32 {
	if d.File != nil {
		return p.openFile(d.File)
	}
	return p.open(d.Socket)
}
