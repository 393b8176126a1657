package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"sync"
)

// entry is the value of a key.
type entry struct {
	Version       int
	Writer, Value string
}

// newer returns the newer of two entries. All members pick the same one.
func newer(a, b entry) entry {
	if cmp.Or(cmp.Compare(a.Version, b.Version), cmp.Compare(a.Writer, b.Writer), cmp.Compare(a.Value, b.Value)) > 0 {
		return a
	}
	return b
}

// store has the entries of one member, in memory and in a file.
type store struct {
	file   string
	synced bool

	mu      sync.Mutex
	entries map[string]entry
}

func open(file, old string, synced bool) (*store, error) {
	s := &store{file: file, synced: synced, entries: map[string]entry{}}
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) && old != "" {
		text, err = os.ReadFile(old)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	return s, cmp.Or(err, json.Unmarshal(text, &s.entries))
}

// merge keeps an entry if it is newer, and returns the newest one.
func (s *store) merge(key string, e entry) (entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e = newer(e, s.entries[key]); e == s.entries[key] {
		return e, nil
	}
	changed := maps.Clone(s.entries)
	changed[key] = e
	if err := s.save(changed); err != nil {
		return entry{}, err
	}
	s.entries = changed
	return e, nil
}

// save replaces the file, so that power loss leaves either the old entries or the new ones.
func (s *store) save(entries map[string]entry) error {
	text, _ := json.Marshal(entries) // cannot fail
	if err := cmp.Or(os.WriteFile(s.file+".new", text, 0o600), s.sync(s.file+".new")); err != nil {
		return err
	}
	return cmp.Or(os.Rename(s.file+".new", s.file), s.sync("."))
}

func (s *store) sync(path string) error {
	if !s.synced {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
