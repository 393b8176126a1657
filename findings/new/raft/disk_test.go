//go:build unix

package main

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"
)

// TestFullDisk checks that a real database behaves like store: while its file cannot grow, it
// removes entries, but refuses new ones.
func TestFullDisk(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	logs := []byte("logs")
	add := func(key string, size int) error {
		return db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists(logs)
			if err != nil {
				return err
			}
			return b.Put([]byte(key), make([]byte, size))
		})
	}
	for _, key := range []string{"1", "2", "3"} {
		if err := add(key, 1000); err != nil {
			t.Fatal(err)
		}
	}

	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	full := before
	full.Cur = uint64(info.Size())
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &full); err != nil {
		t.Fatal(err)
	}
	removed := db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(logs).Delete([]byte("3")) })
	added := add("3", 1_000_000)
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	if removed != nil || added == nil {
		t.Errorf("remove an entry: %v; add one: %v; want only the second to fail", removed, added)
	}
}
