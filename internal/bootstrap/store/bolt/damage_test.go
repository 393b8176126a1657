package bolt_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/bootstrap/store/bolt"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestOpenDamaged damages each part of a file in turn. Open reports the damage, or does not need
// that part.
func TestOpenDamaged(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	whole := filepath.Join(dir, "whole.db")
	s := open(t, whole, 0)
	for i := range 40 {
		mustChange(t, s, fmt.Sprintf("group-%d", i), join(i))
	}
	mustChange(t, s, "large", large)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(whole)
	if err != nil {
		t.Fatal(err)
	}
	page := os.Getpagesize()
	damaged := map[string][]byte{
		"cut behind the meta pages": text[:2*page],
		"cut inside a page":         text[:2*page+100],
	}
	noise := make([]byte, 256)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(noise)
	for at := 2; at < len(text)/page; at++ {
		b := append([]byte(nil), text...)
		copy(b[at*page:], noise)
		damaged[fmt.Sprintf("noise in page %d", at)] = b
	}
	failed := 0
	for name, b := range damaged {
		path := testfile.Write(t, filepath.Join(dir, strings.ReplaceAll(name, " ", "-")), b)
		s, err := bolt.Open(path, 0)
		if err == nil {
			_ = s.Close()
			continue
		}
		failed++
		if message := err.Error(); !strings.Contains(message, path+": the file is damaged (") && !strings.Contains(message, path+": roster of group ") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if failed < 4 {
		t.Errorf("%d of %d damaged files were refused, want at least 4", failed, len(damaged))
	}
}
