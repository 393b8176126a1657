package suite

import (
	"strings"
	"testing"
)

// editionOptions returns options with which a suite can include ed.lab and later.lab.
func editionOptions(runner string) Options {
	files := reader(map[string]string{"ed.lab": "edition 2\n", "later.lab": "edition 3\n"})
	return Options{Table: table(), Runners: runners, Runner: runner, Read: files}
}

func TestEditionSettings(t *testing.T) {
	t.Parallel()
	const service = "program ./service $COORDINATOR\n"
	for src, want := range map[string]bool{
		"edition 2\npeers a":                         true,
		"peers a\nstrict\nedition 2":                 true,
		"a init\ninclude ed.lab":                     true,
		"edition 2\ninclude ed.lab\na init":          true,
		"edition 2\npeers edition\nedition init":     true,
		service + "edition 2\na init":                true,
		service + "peers edition\nedition rebuild 2": false,
		"edition = 2\na init":                        false,
		"peers a":                                    false,
	} {
		s, err := Parse("x.lab", []byte(src), editionOptions(""))
		if err != nil {
			t.Fatalf("%q: %v", src, err)
		}
		demands := Demands{SteadyService: want, MonotonicReads: want, Responses: want, NoHandlerPanics: want}
		if s.Strict != want || s.Fast != want || s.Sending != want || s.Demands != demands || s.Program.NeedsImages {
			t.Errorf("%q: got strict %t, fast %t, sending %t, %+v and needs images %t; want the edition: %t",
				src, s.Strict, s.Fast, s.Sending, s.Demands, s.Program.NeedsImages, want)
		}
		if got := DefaultsToFast("x.lab", []byte("tags\n"+src+"\nlab typo"), editionOptions("process")); got != want {
			t.Errorf("%q with mistakes: got DefaultsToFast %t, want %t", src, got, want)
		}
	}
}

func TestEditionNeedsImagesInAnyOrder(t *testing.T) {
	t.Parallel()
	const program = "program doc.go\n"
	for _, src := range []string{
		"edition 2\n" + twoImages + program,
		twoImages + program + "edition 2",
		twoImages + program + "lab kill a\ninclude ed.lab",
		"edition 2\npeers a\n" + forA("image app:1\n"+program),
		"edition 2\nprogram doc.go $COORDINATOR\nimage app\na init",
	} {
		s, err := Parse("x.lab", []byte(src), editionOptions("docker"))
		if err != nil {
			t.Fatalf("%q: %v", src, err)
		}
		if got := s.Program.Of("a").Start[0]; got != "doc.go" {
			t.Errorf("%q: got the program %s, want the image's doc.go", src, got)
		}
		if _, err := Parse("x.lab", []byte(src), editionOptions("process")); err == nil || !strings.Contains(err.Error(), "image") {
			t.Errorf("%q: got %v, want an error for a runner without images", src, err)
		}
	}
}

func TestUnknownEditionIsTheOnlyError(t *testing.T) {
	t.Parallel()
	for _, src := range []string{
		"edition 3\npeers a\nlab newer a",
		"peers a\ntimeout never\nedition 3 beta\nlab newer a",
		"peers a\nrepeat 2\ninclude later.lab\nend",
		"edition two",
	} {
		_, err := Parse("x.lab", []byte(src), editionOptions("process"))
		if err == nil || strings.Count(err.Error(), "\n") != 2 || !strings.Contains(err.Error(), "update peerlab") {
			t.Errorf("%q: got %v, want one error that says to update peerlab", src, err)
		}
	}
}
