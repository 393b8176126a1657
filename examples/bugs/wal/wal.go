// Package wal is the write-ahead log of the programs paxos and tags: JSON records in one file.
// After Open, it panics if the disk fails, because a node that continued would break its promises.
package wal

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// Log is not safe for concurrent use.
type Log[T any] struct {
	path   string
	file   *os.File
	buffer bytes.Buffer
}

// Open returns the log in a directory, and its records. It cuts off a torn end.
func Open[T any](dir string) (l *Log[T], records []T, err error) {
	l = &Log[T]{path: filepath.Join(dir, "log")}
	l.file, err = os.OpenFile(l.path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, nil, err
	}
	all, err := io.ReadAll(l.file)
	must(err)
	var size int64
	for line := range bytes.Lines(all) {
		var r T
		if line[len(line)-1] != '\n' || json.Unmarshal(line, &r) != nil {
			break
		}
		records, size = append(records, r), size+int64(len(line))
	}
	_, err = l.file.Seek(size, io.SeekStart)
	must(err, l.file.Truncate(size), l.file.Sync()) // the last process may have died before its sync
	l.syncDir()
	return l, records, nil
}

// Append returns when a record and all earlier ones are durable.
func (l *Log[T]) Append(r T) {
	l.Buffer(r)
	l.Flush()
}

// Buffer keeps a record in memory until the next Append or Flush.
func (l *Log[T]) Buffer(r T) { must(json.NewEncoder(&l.buffer).Encode(r)) }

// Flush makes all records durable.
func (l *Log[T]) Flush() {
	if l.buffer.Len() > 0 {
		_, err := l.buffer.WriteTo(l.file)
		must(err, l.file.Sync())
	}
}

// Replace atomically replaces all records.
func (l *Log[T]) Replace(records []T) {
	next, err := os.Create(l.path + ".new")
	must(err, l.file.Close())
	l.file = next
	l.buffer.Reset()
	for _, r := range records {
		l.Buffer(r)
	}
	l.Flush()
	must(os.Rename(next.Name(), l.path))
	l.syncDir()
}

// Close flushes the log, and closes its file.
func (l *Log[T]) Close() error {
	l.Flush()
	return l.file.Close()
}

func (l *Log[T]) syncDir() {
	dir, err := os.Open(filepath.Dir(l.path))
	must(err)
	_ = dir.Sync() // Windows cannot do this
	must(dir.Close())
}

func must(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		panic(err)
	}
}
