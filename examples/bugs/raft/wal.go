package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
)

// load opens the write-ahead log, and cuts off a torn end.
func (s *store) load() (records []Record) {
	var err error
	s.wal, err = os.OpenFile(s.path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(err)
	all, err := os.ReadFile(s.path)
	size := 0
	for line := range bytes.Lines(all) {
		var r Record
		if line[len(line)-1] != '\n' || json.Unmarshal(line, &r) != nil {
			break
		}
		records, size = append(records, r), size+len(line)
	}
	must(err, s.wal.Truncate(int64(size)))
	return records
}

// Save appends a record to the write-ahead log. A snapshot replaces the file atomically.
func (s *store) Save(r Record) {
	if r.Snapshot == nil {
		must(json.NewEncoder(s.wal).Encode(r), s.wal.Sync())
		return
	}
	next, err := os.Create(s.path + ".new")
	must(err, json.NewEncoder(next).Encode(r), next.Sync(), s.wal.Close(), os.Rename(next.Name(), s.path))
	s.wal = next
	dir, err := os.Open(filepath.Dir(s.path))
	must(err)
	_ = dir.Sync() // Windows cannot do this
	must(dir.Close())
}

// must panics at an error, because a node that continued would break its promises.
func must(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		panic(err)
	}
}
