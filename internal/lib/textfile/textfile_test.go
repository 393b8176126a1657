package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, data, want string
		err              error
	}{
		{"plain", "one\r\ntwo", "one\r\ntwo", nil},
		{"byte order mark", "\ufeffone\n", "one\n", nil},
		{"UTF-16, little endian", "\xff\xfeo\x00\n\x00", "", errUTF16},
		{"UTF-16, big endian", "\xfe\xff\x00o\x00\n", "", errUTF16},
		{"empty", "", "", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "text")
			if err := os.WriteFile(path, []byte(tc.data), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err := Read(path)
			if string(got) != tc.want || !errors.Is(err, tc.err) {
				t.Errorf("Read = %q, %v; want %q, %v", got, err, tc.want, tc.err)
			}
		})
	}
}

func TestReadLimit(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(path, []byte("1234"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadUpTo(path, 4); string(got) != "1234" || err != nil {
		t.Errorf("a file of the largest size: got %q, %v", got, err)
	}
	if _, err := ReadUpTo(path, 3); err == nil || !strings.Contains(err.Error(), path+": the file has more than 3 bytes") {
		t.Errorf("a file that is too large: got error %v", err)
	}
	if _, err := os.Stat("/dev/zero"); err != nil {
		return
	}
	if _, err := Read("/dev/zero"); err == nil || !strings.Contains(err.Error(), "/dev/zero: the file has more than 1048576 bytes") {
		t.Errorf("an endless device: got error %v", err)
	}
}

// After a crash, a file may end in the middle of a line. The next Write then starts a new line.
func TestAppendStartsOnAFreshLine(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "log")
	for _, content := range []string{"", "whole\n", "torn"} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		a, err := Append(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range []string{"next\n", "last\n"} {
			if n, err := a.Write([]byte(line)); n != len(line) || err != nil {
				t.Errorf("Write(%q) = %d, %v; want %d", line, n, err, len(line))
			}
		}
		if err := a.Close(); err != nil {
			t.Error(err)
		}
		want := content + "next\nlast\n"
		if content == "torn" {
			want = "torn\nnext\nlast\n"
		}
		if got, err := os.ReadFile(path); string(got) != want || err != nil {
			t.Errorf("appending to %q gives %q, %v; want %q", content, got, err, want)
		}
	}
}
