package membership

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/property"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// newTestStore returns a store, and the changes that it passes to tell and send.
func newTestStore(self string) (s *dataStore, told, sent *[]string) {
	s = newStore(NewClock(), self)
	told, sent = new([]string), new([]string)
	note := func(to *[]string, e app.Entry) {
		*to = append(*to, fmt.Sprintf("%s=%s", e.Key, map[bool]string{true: "(deleted)", false: string(e.Value)}[e.Deleted]))
	}
	s.onChange = func(_ dataKey, e app.Entry) { note(told, e) }
	s.send = func(_ dataKey, e app.Entry) error { note(sent, e); return nil }
	return s, told, sent
}

// key returns a key of the chat application.
func key(k string) dataKey { return dataKey{app: "chat", key: k} }

func (s *dataStore) mustSet(t *testing.T, k, v string) app.Entry {
	t.Helper()
	if err := s.set(key(k), []byte(v)); err != nil {
		t.Fatal(err)
	}
	return s.data[key(k)]
}

func TestStoreLastWriterWins(t *testing.T) {
	t.Parallel()
	a, told, sent := newTestStore("a")
	b, _, _ := newTestStore("b")
	first := a.mustSet(t, "x", "1")
	if isNew, err := b.merge(key("x"), first, true); !isNew {
		t.Errorf("a first entry is not new: %v", err)
	}
	if isNew, _ := b.merge(key("x"), first, true); isNew {
		t.Error("the same entry is new again")
	}
	second := b.mustSet(t, "x", "2")
	if second.Stamp.Compare(first.Stamp) <= 0 {
		t.Errorf("stamp %s is not after %s", second.Stamp, first.Stamp)
	}
	if isNew, err := a.merge(key("x"), second, false); !isNew {
		t.Errorf("a newer entry is not new: %v", err)
	}
	if isNew, _ := b.merge(key("x"), first, true); isNew {
		t.Error("an older entry is new")
	}
	if err := errors.Join(a.remove(key("x")), a.remove(key("x")), a.remove(key("never"))); err != nil {
		t.Error(err)
	}
	if v, ok := a.get(key("x")); ok {
		t.Errorf("a deleted key has the value %q", v)
	}
	if d := cmp.Diff([]string{"x=1", "x=2", "x=(deleted)"}, *told); d != "" {
		t.Errorf("told (-want +got):\n%s", d)
	}
	if d := cmp.Diff([]string{"x=1", "x=(deleted)"}, *sent); d != "" {
		t.Errorf("sent (-want +got):\n%s", d)
	}
	if live, deleted := a.counts(); live != 0 || deleted != 1 || a.total.bytes != 0 {
		t.Errorf("got %d values, %d deletions and %d bytes, want 0, 1 and 0", live, deleted, a.total.bytes)
	}
}

func TestStoreIsolatesApplicationsAndCopies(t *testing.T) {
	t.Parallel()
	s, _, _ := newTestStore("a")
	mine := []byte("v")
	for _, k := range []dataKey{{"chat", "b"}, {"chat", "a"}, {"counter", "a"}} {
		if err := s.set(k, mine); err != nil {
			t.Fatal(err)
		}
	}
	mine[0] = 'X'
	got, _ := s.get(dataKey{"chat", "a"})
	got[0] = 'X'
	var entries []app.Entry
	s.replay("chat", func(all []app.Entry) { all[0].Value[0] = 'X' })
	s.replay("chat", func(all []app.Entry) { entries = all })
	if len(entries) != 2 || entries[0].Key != "a" || string(entries[0].Value) != "v" || entries[1].Key != "b" {
		t.Errorf("got the chat entries %v, want a and b with the value v", entries)
	}
}

func TestStoreLimits(t *testing.T) {
	t.Parallel()
	s, _, _ := newTestStore("a")
	for _, tt := range []struct {
		key   string
		value int
		want  string
	}{
		{"", 0, "key is empty"},
		{strings.Repeat("k", app.MaxKey), app.MaxValue, ""},
		{strings.Repeat("k", app.MaxKey+1), 0, "key has 129 bytes; the limit is 128"},
		{"big", app.MaxValue + 1, "value has 513 bytes; the limit is 512"},
		{"a\x1b[31m", 0, "cannot be printed"},
		{"a\xff", 0, "not valid UTF-8"},
	} {
		err := s.set(key(tt.key), make([]byte, tt.value))
		if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("key %q: got error %v, want %q", tt.key, err, tt.want)
		}
	}
	if err := s.remove(key(strings.Repeat("k", app.MaxKey))); err != nil {
		t.Fatal(err)
	}
	for i := range app.MaxEntries / 2 {
		s.mustSet(t, fmt.Sprint(i), "")
	}
	if err := s.set(key("one more"), nil); !errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "one member has written 512 keys") {
		t.Errorf("set beyond the limit of one member: got %v, want ErrFull with 512 keys", err)
	}
	s.fill("b", "", app.MaxEntries)
	if err := s.set(key("one more"), nil); !errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "1024 keys") {
		t.Errorf("set beyond the limit of the group: got %v, want ErrFull with 1024 keys", err)
	}
	s.mustSet(t, "7", "may still change")
	if err := s.remove(key("7")); err != nil {
		t.Fatal(err)
	}
	s.mustSet(t, "one more", "")
}

// fill merges entries of a writer until the store refuses one or has the given number of keys.
func (s *dataStore) fill(writer, value string, most int) (taken int) {
	for ; s.total.keys < most; taken++ {
		e := app.Entry{Key: fmt.Sprintf("%s%03d", writer[:1], taken), Value: []byte(value), Stamp: app.Stamp{Wall: 1, Node: writer}}
		if _, err := s.merge(key(e.Key), e, true); err != nil {
			break
		}
	}
	return taken
}

func TestStoreLimitOfBytes(t *testing.T) {
	t.Parallel()
	s, _, _ := newTestStore("a")
	big := strings.Repeat("v", app.MaxValue)
	n := 0
	var err error
	for ; err == nil; n++ {
		err = s.set(key(fmt.Sprintf("%08d", n)), []byte(big))
	}
	if !errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "one member") || n-1 != app.MaxData/2/(app.MaxValue+8) {
		t.Errorf("set failed after %d values with %v, want ErrFull after %d", n-1, err, app.MaxData/2/(app.MaxValue+8))
	}
	// The entries of one other member may fill three quarters of the limit.
	if got := s.fill("liar", big, app.MaxEntries); got != app.MaxData*3/4/(app.MaxValue+4) {
		t.Errorf("the store accepted %d entries of one member, want %d", got, app.MaxData*3/4/(app.MaxValue+4))
	}
	// The entries of all members together may fill twice the limit, because both sides of a split
	// may be full.
	for _, writer := range []string{"b", "c"} {
		s.fill(writer, big, app.MaxEntries)
	}
	if s.total.bytes > dataSlack*app.MaxData || s.total.bytes < dataSlack*app.MaxData-len(big)-8 {
		t.Errorf("the store holds %d bytes, want just below %d", s.total.bytes, dataSlack*app.MaxData)
	}
	if b := len(stateOf(s)); b > maxStreamMessage/4 {
		t.Errorf("a full sync has %d bytes of data, want at most %d", b, maxStreamMessage/4)
	}
}

func TestTombstones(t *testing.T) {
	t.Parallel()
	s, _, _ := newTestStore("a")
	old := s.mustSet(t, "x", "1")
	if err := s.remove(key("x")); err != nil {
		t.Fatal(err)
	}
	if isNew, _ := s.merge(key("x"), old, true); isNew {
		t.Error("an old value came back")
	}
	for i := range maxTombstones + 5 {
		s.mustSet(t, fmt.Sprintf("k%04d", i), "1")
		if err := s.remove(key(fmt.Sprintf("k%04d", i))); err != nil {
			t.Fatal(err)
		}
	}
	if _, deleted := s.counts(); deleted != maxTombstones {
		t.Errorf("%d deletions are remembered, want %d", deleted, maxTombstones)
	}
	if _, ok := s.data[key("k0004")]; ok {
		t.Error("an older deletion outlived newer ones")
	}
	if b := len(stateOf(s)); b > maxStreamMessage/4 {
		t.Errorf("a full sync has %d bytes of data, want at most %d", b, maxStreamMessage/4)
	}
}

// TestDeletedKeyReturns brings back a value whose deletion is older than those that syncs carry.
func TestDeletedKeyReturns(t *testing.T) {
	t.Parallel()
	s, _, sent := newTestStore("a")
	old := s.mustSet(t, "x", "1")
	for i := range maxTombstones + 5 {
		if err := s.remove(key("x")); err != nil {
			t.Fatal(err)
		}
		s.mustSet(t, fmt.Sprint("k", i), "1")
		if err := s.remove(key(fmt.Sprint("k", i))); err != nil {
			t.Fatal(err)
		}
	}
	if _, ok := s.data[key("x")]; ok {
		t.Fatal("a full sync still carries the deletion")
	}
	*sent = nil
	if isNew, err := s.merge(key("x"), old, true); isNew || err != nil {
		t.Errorf("the old value is new: %v, %v", isNew, err)
	}
	if d := cmp.Diff([]string{"x=(deleted)"}, *sent); d != "" {
		t.Errorf("sent (-want +got):\n%s", d)
	}
	s.mustSet(t, "x", "2")
	if v, _ := s.get(key("x")); string(v) != "2" {
		t.Errorf("a new value is %q, want 2", v)
	}
}

// TestStoresConverge delivers entries in any order and any number of times, and merges stores in
// between. After each store has merged all others, all must hold the newest entry of each key.
func TestStoresConverge(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		keys := rapid.SampledFrom([]string{"a", "b", "c"})
		n := rapid.IntRange(2, 4).Draw(t, "stores")
		var stores []*dataStore
		for i := range n {
			s, _, _ := newTestStore(fmt.Sprint("n", i))
			stores = append(stores, s)
		}
		var flying []app.Entry
		any := rapid.IntRange(0, n-1)
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			s := stores[any.Draw(t, "at")]
			switch k := key(keys.Draw(t, "key")); rapid.IntRange(0, 4).Draw(t, "step") {
			case 0, 1:
				if err := s.set(k, []byte(rapid.StringMatching(`[xy]{0,2}`).Draw(t, "value"))); err != nil {
					t.Fatal(err)
				}
				flying = append(flying, s.data[k])
			case 2:
				if err := s.remove(k); err != nil {
					t.Fatal(err)
				}
				if d, ok := s.data[k]; ok {
					flying = append(flying, d)
				}
			case 3:
				if len(flying) > 0 {
					e := flying[rapid.IntRange(0, len(flying)-1).Draw(t, "message")]
					_, _ = s.merge(key(e.Key), e, true)
				}
			case 4:
				s.mergeAll(stores[any.Draw(t, "from")])
			}
		}
		for range 2 {
			for _, s := range stores {
				for _, from := range stores {
					s.mergeAll(from)
				}
			}
		}
		newest := map[dataKey]app.Entry{}
		for _, e := range flying {
			if old, ok := newest[key(e.Key)]; !ok || newer(e, old) {
				newest[key(e.Key)] = e
			}
		}
		for _, s := range stores {
			got := map[dataKey]app.Entry{}
			for k, d := range s.data {
				got[k] = d
			}
			if d := cmp.Diff(newest, got); d != "" {
				t.Fatalf("entries of store %s (-want +got):\n%s", s.self, d)
			}
			if s.hash != stores[0].hash {
				t.Fatalf("the same data has the hashes %x and %x", s.hash, stores[0].hash)
			}
			s.checkSums(t)
		}
	})
}

func (s *dataStore) mergeAll(from *dataStore) {
	for k, d := range from.data {
		_, _ = s.merge(k, d, true)
	}
}

// checkSums compares the totals that the store keeps with a new count.
func (s *dataStore) checkSums(t interface{ Fatalf(string, ...any) }) {
	bytes, deleted := 0, 0
	for k, d := range s.data {
		if d.Deleted {
			deleted++
		} else {
			bytes += len(k.key) + len(d.Value)
		}
	}
	if bytes != s.total.bytes || deleted != s.tombstones() {
		t.Fatalf("the store counts %d bytes and %d deletions, want %d and %d", s.total.bytes, s.tombstones(), bytes, deleted)
	}
}

func TestDecodeEntry(t *testing.T) {
	t.Parallel()
	good := func() *membershipv1.Entry {
		return &membershipv1.Entry{App: "chat", Key: "x", Value: []byte("v"), Wall: 1, Node: "a"}
	}
	if _, _, err := decodeEntry(good()); err != nil {
		t.Error(err)
	}
	for what, spoil := range map[string]func(*membershipv1.Entry){
		"no key":          func(e *membershipv1.Entry) { e.Key = "" },
		"long key":        func(e *membershipv1.Entry) { e.Key = strings.Repeat("k", app.MaxKey+1) },
		"escape in key":   func(e *membershipv1.Entry) { e.Key = "\x1b]0;x\a" },
		"no application":  func(e *membershipv1.Entry) { e.App = "" },
		"long value":      func(e *membershipv1.Entry) { e.Value = make([]byte, app.MaxValue+1) },
		"deleted value":   func(e *membershipv1.Entry) { e.Deleted = true },
		"no stamp":        func(e *membershipv1.Entry) { e.Wall = 0 },
		"stamp below 0":   func(e *membershipv1.Entry) { e.Wall = -1 },
		"no writer":       func(e *membershipv1.Entry) { e.Node = "" },
		"writer too long": func(e *membershipv1.Entry) { e.Node = strings.Repeat("n", maxID+1) },
	} {
		e := good()
		spoil(e)
		if _, _, err := decodeEntry(e); err == nil {
			t.Errorf("decodeEntry accepted an entry with: %s", what)
		}
	}
}

// stateOf returns the data of the store as a full sync carries them.
func stateOf(s *dataStore) []byte {
	b, _ := proto.Marshal(&membershipv1.Sync{Entries: s.all()})
	return b
}
