package bolt_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"
	"google.golang.org/protobuf/testing/protocmp"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/store/bolt"
	"peerlab.example/peerlab/internal/bootstrap/store/storetest"
	"peerlab.example/peerlab/internal/testkit/testfile"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

func open(t *testing.T, path string, maxGroups int) *bolt.Store {
	t.Helper()
	s, err := bolt.Open(path, maxGroups)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func TestStore(t *testing.T) {
	t.Parallel()
	storetest.Run(t, storetest.Stores{
		Open: func(t *testing.T, maxGroups int) bootstrap.Store {
			return open(t, filepath.Join(t.TempDir(), "roster.db"), maxGroups)
		},
		Breakable: breakable,
	})
}

// change applies a rule to a group.
func change(s *bolt.Store, group string, rule func(*bootstrapv1.Roster) *bootstrapv1.Roster) (*bootstrapv1.Roster, error) {
	before, err := s.Load(context.Background(), group)
	if err != nil {
		return nil, err
	}
	after := rule(before)
	return after, s.CompareAndSwap(context.Background(), group, before.GetRevision(), after)
}

func mustChange(t *testing.T, s *bolt.Store, group string, rule func(*bootstrapv1.Roster) *bootstrapv1.Roster) *bootstrapv1.Roster {
	t.Helper()
	r, err := change(s, group, rule)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func join(i int) func(*bootstrapv1.Roster) *bootstrapv1.Roster {
	return func(r *bootstrapv1.Roster) *bootstrapv1.Roster {
		return bootstrap.Join(r, storetest.Peer(i), time.Now())
	}
}

// large returns a roster of 200 peers, which needs several pages.
func large(r *bootstrapv1.Roster) *bootstrapv1.Roster {
	r = bootstrap.UpdateConfig(r, &bootstrapv1.Config{MaxPeers: 200}, time.Now())
	for i := range 200 {
		r = join(i)(r)
	}
	return r
}

func TestReopen(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "made", "on", "demand", "roster.db")
	s := open(t, path, 2)
	want := mustChange(t, s, "a", join(1))
	mustChange(t, s, "b", join(2))
	mustChange(t, s, "b", bootstrap.Reset)
	mustChange(t, s, "c", join(3)) // the store forgets b
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = open(t, path, 2)
	got, err := s.Load(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
		t.Errorf("roster (-want +got):\n%s", diff)
	}
	if b, err := s.Load(t.Context(), "b"); err != nil || b.GetRevision() != 2 || b.GetCount() != 0 {
		t.Errorf("a forgotten group after reopening: %v, %v; want revision 2", b, err)
	}
	if groups := storetest.All(t, s); len(groups) != 2 {
		t.Errorf("groups: %v, want 2", groups)
	}
}

// TestOpenFirstFormat opens a file of the first version. Group a has peer 1, group large has 200
// peers, and a forgotten group was at revision 2.
func TestOpenFirstFormat(t *testing.T) {
	t.Parallel()
	old, err := os.ReadFile(filepath.Join("testdata", "format1.bolt"))
	if err != nil {
		t.Fatal(err)
	}
	path := testfile.Temp(t, "bootstrap.db", old)
	s := open(t, path, 0)
	for group, want := range map[string]struct {
		peers    uint32
		revision uint64
	}{"a": {1, 1}, "large": {200, 201}, "unknown": {0, 2}} {
		r, err := s.Load(t.Context(), group)
		if err != nil || r.GetCount() != want.peers || r.GetRevision() != want.revision {
			t.Errorf("group %s: %d peers at revision %d, %v; want %+v", group, r.GetCount(), r.GetRevision(), err, want)
		}
	}
	mustChange(t, s, "a", join(2))
}

func TestOpenErrors(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	held := filepath.Join(dir, "held.db")
	open(t, held, 0)
	garbage := testfile.Write(t, filepath.Join(dir, "garbage.db"), strings.Repeat("no database ", 1000))
	put := func(name, bucket, key, value string) string {
		path := filepath.Join(dir, name)
		db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: time.Second})
		if err == nil {
			err = errors.Join(db.Update(func(tx *bbolt.Tx) error {
				b, err := tx.CreateBucketIfNotExists([]byte(bucket))
				return errors.Join(err, b.Put([]byte(key), []byte(value)))
			}), db.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, tt := range []struct{ name, path, want string }{
		{"a file that is already open", held, "locked by another process"},
		{"a file that is not a database", garbage, "invalid database"},
		{"a later format", put("later.db", "meta", "format", "2"), `unsupported file format "2"; this version of peerlab reads only 1`},
		{"a damaged roster", put("broken.db", "rosters", "lab", "\xff"), `roster of group "lab"`},
		{"a roster under the name of another group", put("moved.db", "rosters", "lab", ""), `the entry of group "lab" holds the roster of ""`},
		{"a directory", dir, "is a directory"},
		{"a path below a file", filepath.Join(garbage, "x.db"), syscall.ENOTDIR.Error()},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s, err := bolt.Open(tt.path, 0)
			if err == nil {
				_ = s.Close()
				t.Fatal("no error")
			}
			if !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), tt.path) {
				t.Errorf("error %q, want one with %q and %q", err, tt.want, tt.path)
			}
		})
	}
}

// TestCloseUnderLoad closes a store during many writes. Each writer gets an answer, and each
// acknowledged change is in the file.
func TestCloseUnderLoad(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "roster.db")
	s := open(t, path, 0)
	const writers = 8
	done := make([]int, writers)
	started := make(chan struct{}, writers)
	var wg sync.WaitGroup
	for w := range done {
		wg.Go(func() {
			for i := uint32(1); ; i++ {
				_, err := change(s, string(rune('a'+w)), func(r *bootstrapv1.Roster) *bootstrapv1.Roster {
					return bootstrap.UpdateConfig(r, &bootstrapv1.Config{MaxPeers: 100 + i}, time.Now())
				})
				if errors.Is(err, bootstrap.ErrClosed) {
					return
				}
				if err != nil {
					t.Errorf("change: %v", err)
					return
				}
				if done[w]++; i == 1 {
					started <- struct{}{}
				}
			}
		})
	}
	for range done {
		<-started
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	wg.Wait()
	s = open(t, path, 0)
	for w, n := range done {
		r, err := s.Load(t.Context(), string(rune('a'+w)))
		if err != nil || r.GetRevision() < uint64(n) {
			t.Errorf("writer %d: revision %d, %v; want at least %d, one for each acknowledged change", w, r.GetRevision(), err, n)
		}
	}
}
