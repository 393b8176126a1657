package daemon

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/lib/textfile"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// smallDisk fails when it is full.
type smallDisk struct {
	bytes.Buffer
	room int
}

func (d *smallDisk) Write(p []byte) (int, error) {
	n := min(len(p), d.room)
	d.room -= n
	_, _ = d.Buffer.Write(p[:n])
	if n < len(p) {
		return n, syscall.ENOSPC
	}
	return n, nil
}

// Lost lines of the log file are reported at the first failure and when writing works again. A line
// that was cut off does not swallow the next one.
func TestLogFileOnAFullDisk(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	l, err := NewLogs(&out, "json", "info", false, false)
	if err != nil {
		t.Fatal(err)
	}
	disk := &smallDisk{room: 100}
	l.file.w, l.path = textfile.NewLines(disk), "node.log"
	log := l.Logger()
	for _, message := range []string{"one", "two", "three", "four"} {
		log.Info().Msg(message)
	}
	if got := strings.Count(out.String(), "cannot write the log file"); got != 1 {
		t.Errorf("the full disk was reported %d times, want once:\n%s", got, out.String())
	}
	disk.room = 1000
	log.Info().Msg("five")
	if got := out.String(); !strings.Contains(got, `"lost":3`) {
		t.Errorf("the number of lost lines was not reported:\n%s", got)
	}
	lines := strings.Split(strings.TrimSpace(disk.String()), "\n")
	if last := lines[len(lines)-1]; !strings.HasPrefix(last, "{") || !strings.Contains(last, "five") {
		t.Errorf("the last line is %q, want the whole line of message \"five\"", last)
	}
}

// Standard error may also be a file on a full disk.
func TestStandardErrorOnAFullDisk(t *testing.T) {
	t.Parallel()
	disk := &smallDisk{room: 100}
	l, err := NewLogs(disk, "json", "info", false, false)
	if err != nil {
		t.Fatal(err)
	}
	log := l.Logger()
	log.Info().Msg("one")
	log.Info().Msg("two")
	disk.room = 1000
	log.Info().Msg("three")
	lines := strings.Split(strings.TrimSpace(disk.String()), "\n")
	if len(lines) != 4 || !strings.HasSuffix(lines[2], `"message":"three"}`) || !strings.Contains(lines[3], `"lost":1`) {
		t.Errorf("want the messages \"one\", a part of \"two\", \"three\", and a report of 1 lost line; got:\n%s", disk.String())
	}
}

// Logrotate renames the file, and then asks for a new one.
func TestReopen(t *testing.T) {
	t.Parallel()
	need.Unix(t, "rename semantics")
	l, err := NewLogs(&bytes.Buffer{}, "json", "info", false, false)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "node.log")
	if err := l.ToFile(path); err != nil {
		t.Fatal(err)
	}
	log := l.Logger()
	log.Info().Msg("before")
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	log.Info().Msg("between")
	l.Reopen()
	log.Info().Msg("after")
	if err := l.ToFile(""); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{path + ".1": "before between", path: "after"} {
		text := testfile.Read(t, name)
		for word := range strings.FieldsSeq(want) {
			if !strings.Contains(text, word) {
				t.Errorf("%s lacks %q: %s", name, word, text)
			}
		}
	}
}
