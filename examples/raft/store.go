package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// store keeps raft's log, votes and snapshots in a directory. It also keeps the log and the votes in
// memory, and appends each change to a file as a line of JSON. Unlike raft-boltdb, it works in
// simulations. In production, use raft-boltdb, because this file only grows.
type store struct {
	*raft.InmemStore // for all reads
	*raft.FileSnapshotStore

	mu   sync.Mutex
	file *os.File
	size int64 // guarded by mu; the length of all complete lines
}

// change is a line of the file. Only one of its groups of fields is set.
type change struct {
	Logs []*raft.Log `json:",omitempty"`

	DeleteFrom, DeleteTo uint64 `json:",omitempty"`

	Key    []byte  `json:",omitempty"`
	Value  []byte  `json:",omitempty"`
	Number *uint64 `json:",omitempty"` // used instead of Value
}

// openStore opens the store in a directory, and creates it if necessary.
func openStore(dir string, log io.Writer) (*store, error) {
	snapshots, err := raft.NewFileSnapshotStore(dir, 2, log)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, "raft.log")
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	// Sync the directory, so that power loss keeps the new file. Windows cannot do this.
	if d, err := os.Open(dir); err == nil {
		_ = d.Sync()
		_ = d.Close()
	}
	s := &store{InmemStore: raft.NewInmemStore(), FileSnapshotStore: snapshots, file: file}
	if err := s.load(); err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", path, err), file.Close())
	}
	return s, nil
}

// load reads the file. It removes an incomplete line at the end, which a crash may have left.
func (s *store) load() error {
	for in := bufio.NewReader(s.file); ; {
		line, err := in.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return s.file.Truncate(s.size)
		}
		var c change
		if err == nil {
			err = json.Unmarshal(line, &c)
		}
		if err == nil {
			err = s.apply(c)
		}
		if err != nil {
			return fmt.Errorf("at byte %d: %w", s.size, err)
		}
		s.size += int64(len(line))
	}
}

// apply applies a change to the copy in memory.
func (s *store) apply(c change) error {
	switch {
	case c.Number != nil:
		return s.InmemStore.SetUint64(c.Key, *c.Number)
	case c.Key != nil:
		return s.InmemStore.Set(c.Key, c.Value)
	case c.DeleteTo > 0:
		return s.InmemStore.DeleteRange(c.DeleteFrom, c.DeleteTo)
	default:
		return s.InmemStore.StoreLogs(c.Logs)
	}
}

// save writes a change to the disk and then applies it. If writing fails, nothing has changed.
func (s *store) save(c change) error {
	line, err := json.Marshal(c)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err = s.file.Write(append(line, '\n')); err == nil {
		err = s.file.Sync()
	}
	if err != nil {
		return errors.Join(err, s.file.Truncate(s.size))
	}
	s.size += int64(len(line)) + 1
	return s.apply(c)
}

// StoreLog implements raft.LogStore.
func (s *store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (s *store) StoreLogs(logs []*raft.Log) error { return s.save(change{Logs: logs}) }

// DeleteRange implements raft.LogStore.
func (s *store) DeleteRange(from, to uint64) error {
	return s.save(change{DeleteFrom: from, DeleteTo: to})
}

// Set implements raft.StableStore.
func (s *store) Set(key, value []byte) error { return s.save(change{Key: key, Value: value}) }

// SetUint64 implements raft.StableStore.
func (s *store) SetUint64(key []byte, n uint64) error { return s.save(change{Key: key, Number: &n}) }

// Close closes the file.
func (s *store) Close() error { return s.file.Close() }

// snapshot is a copy of all values. It implements raft.FSMSnapshot.
type snapshot []byte

func (snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}
