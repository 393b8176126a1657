package fast

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
)

// bufferedStore writes its file only when it is closed.
type bufferedStore struct {
	file   *os.File
	buffer *bufio.Writer
}

func openBufferedStore(_ context.Context, p app.Peer) (*bufferedStore, error) {
	dir, errDir := p.Dir()
	file, err := os.OpenFile(filepath.Join(dir, "values"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	return &bufferedStore{file, bufio.NewWriter(file)}, errors.Join(errDir, err)
}

func (s *bufferedStore) Close() error {
	<-time.After(time.Second)
	return errors.Join(s.buffer.Flush(), s.file.Close())
}

// notesOfStore runs a suite that must pass, and returns its notes and warnings.
func notesOfStore(t *testing.T, text string) (notes string) {
	t.Helper()
	store := app.New("store", openBufferedStore,
		app.Func("store add VALUE", "add", func(s *bufferedStore, v string) (int, error) { return s.buffer.WriteString(v) }),
		app.Func("store list", "list", func(s *bufferedStore) ([]byte, error) { return os.ReadFile(s.file.Name()) }),
		app.Func("store year", "show the year", func() int { return time.Now().Year() }))
	s, book := specOfText(t, "x.lab", "date 2027-01-31\npeers alice\nalice init\n", nil), record.New(record.Run{}, func(c record.Change) {
		notes += c.Noted()
	})
	s.Sources[0] = append(s.Sources[0], text...)
	if err := RunWatched(t.Context(), s, []func() app.App{store}, book, func(string) {}); err != nil || !book.Run().OK() {
		t.Fatalf("got the error %v and the failures %+v", err, book.Run().Failures())
	}
	return notes + book.Run().Untested()
}

func TestOnlyAKillLosesABuffer(t *testing.T) {
	t.Parallel()
	const again = "lab restart alice\nalice init\n"
	notes := notesOfStore(t, "alice store add kept\nlab stop alice\n"+again+"alice store add lost\nlab kill alice\n"+again+
		"alice store list\nexpect alice output = kept\n")
	if !strings.Contains(notes, "not tested: power loss") {
		t.Errorf("got the notes %q, want one about power loss", notes)
	}
}

func TestDateSetsTheClock(t *testing.T) {
	t.Parallel()
	if notes := notesOfStore(t, "alice store year\nexpect alice output = 2027\n"); notes != "" {
		t.Errorf("got the notes %q, want none", notes)
	}
}

func TestPlainBubbleWarnsOfWeakFaults(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]string{"lab clock alice +1h\n": "not time.Now", "lab freeze alice\n": "not its timers"} {
		if notes := notesOfStore(t, fault); !strings.Contains(notes, want) {
			t.Errorf("got the notes %q, want %q", notes, want)
		}
	}
}

func TestSnapshotUndoesLaterChanges(t *testing.T) {
	t.Parallel()
	dir, want := t.TempDir(), make([]byte, 1<<20)
	copy(want[300_000:], "data")
	f, errCreate := os.Create(filepath.Join(dir, "sparse"))
	_, errWrite := f.WriteAt([]byte("data"), 300_000)
	errTruncate := f.Truncate(1 << 20)
	saved, errSave := takeSnapshot(dir)
	errChange := errors.Join(f.Truncate(1), os.MkdirAll(filepath.Join(dir, "new", "inner"), 0o700))
	if err := errors.Join(errCreate, errWrite, errTruncate, errSave, errChange, saved.restore(dir, isLocked), f.Close()); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(f.Name()); !bytes.Equal(got, want) {
		t.Errorf("the copy differs: got %d bytes and the error %v", len(got), err)
	}
	if got, _ := os.ReadDir(dir); len(got) != 1 {
		t.Errorf("got %v, want only the file", got)
	}
}
