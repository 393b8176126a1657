package sim

import (
	"fmt"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

func TestReplayNamesTheChangedImage(t *testing.T) {
	if err := native.Check(); err != nil {
		t.Skip(err)
	}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	s, dir := &Simulator{Fast: true}, t.TempDir()
	defer s.Close()
	const src = "peers a b\nfor a\nimage ./a.tar\nend\nfor b\nimage ./b.tar\nend\nlab sleep 1s"
	of, err := s.Parse(dir+"/x.lab", []byte(src), fastOptions(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := checkImages(t.Context(), of); !strings.Contains(fmt.Sprint(err), "image ./a.tar: there is no file") {
		t.Errorf("got %v, want a missing file", err)
	}
	load := func(userOfB string) {
		testimage.Write(t, dir+"/a.tar", testimage.Contents{Cmd: []string{"serve"}})
		testimage.Write(t, dir+"/b.tar", testimage.Contents{Cmd: []string{"serve"}, User: userOfB})
		s.ReleaseImages()
		if err := s.LoadImages(t.Context(), of, t.Logf); err != nil {
			t.Fatal(err)
		}
	}
	load("7")
	b := s.Spec(&lab.Setup{}, of).Unmodified.Images["b"]
	if recorded := s.Settings(of).Images; b.User != 7 || recorded["./b.tar"] != b.ID {
		t.Errorf("b runs %+v, and the results have %v", b, recorded)
	}
	sums, err := s.Sums(of, nil)
	if err != nil {
		t.Fatal(err)
	}
	load("8")
	if err := s.CheckSums(sums, of, nil); !strings.Contains(fmt.Sprint(err), "run: the image ./b.tar;") {
		t.Errorf("got %v, want only ./b.tar as changed", err)
	}
}
