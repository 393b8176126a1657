package suite

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const twoImages = "peers a b\nimage app:1\n"

func forA(lines string) string { return "for a\n" + lines + "\nend\n" }

func TestContainerLines(t *testing.T) {
	t.Parallel()
	s, err := parseFor("docker", twoImages+"ready ping\nrespawn 1s\n"+
		forA("mount doc.go /app/doc\nmount testdata /app/\nalias x x.internal\nuser 1:app\nonce\nenv node.role = job"))
	if err != nil {
		t.Fatal(err)
	}
	a := s.Program.Of("a")
	got := fmt.Sprintln(a.Mounts[0].Target, a.Mounts[1].Target, a.Aliases, a.User, a.Ready, a.Respawn, a.Env, s.Program.Servers(s.Peers))
	if want := "/app /app/doc [x x.internal] 1:app [] 0s node.role=job [b]\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if want, _ := filepath.Abs("testdata"); a.Mounts[0].Source != want {
		t.Errorf("got the source %s, want %s", a.Mounts[0].Source, want)
	}
	if s.PathsFrom(t.TempDir()) == "" {
		t.Error("a copy of the suite would not find the mounts")
	}
	if _, err := Parse("x.lab", []byte(twoImages+forA("mount gone /x")), Options{Table: table(), SkipProject: true}); err != nil {
		t.Errorf("a simulation needs the files: %v", err)
	}
}

func TestWrongContainerLines(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		twoImages + "mount doc.go /x":                                       `"mount" needs a "for" block`,
		twoImages + "once":                                                  `"once" needs a "for" block`,
		twoImages + forA("mount gone /x"):                                   "no file or directory",
		twoImages + forA("mount doc.go x"):                                  "absolute path",
		twoImages + forA("mount doc.go /x:ro"):                              "without options",
		twoImages + forA("mount testdata /"):                                "each machine has its own",
		twoImages + forA("mount doc.go /proc/x"):                            "its own /proc",
		twoImages + forA("mount doc.go $DIR/x"):                             "only variables allowed are params",
		twoImages + forA("mount testdata /x\nmount testdata /x/"):           "already has a mount",
		twoImages + forA("mount doc.go /x\nmount doc.go /x/y"):              "already has a mount",
		twoImages + forA("volume /dev/shm"):                                 "its own /dev",
		twoImages + forA("volume /x empty"):                                 "an octal mode",
		twoImages + forA("volume /x full 755"):                              "an octal mode",
		twoImages + forA("mount doc.go /x\nvolume /x/y"):                    "already has a mount",
		twoImages + forA("share a/b /x"):                                    "invalid source",
		twoImages + forA("share v /x ro"):                                   "the options are",
		twoImages + forA("share ./v /x no-copy"):                            "for a named volume",
		twoImages + forA("share v /x\nmount testdata /x"):                   "already has a mount",
		twoImages + forA("alias B"):                                         "already a host name of b",
		twoImages + forA("alias x") + "for b\nalias x\nend":                 "already a host name of a",
		twoImages + forA("alias 10.0.0.1"):                                  "invalid alias",
		twoImages + "for a,b\nalias x\nend":                                 "an alias names one peer",
		twoImages + forA("workdir app"):                                     "an absolute path",
		twoImages + forA("workdir /proc/x"):                                 "its own /proc",
		twoImages + forA("host 127.0.0.1 x"):                                "invalid host name",
		twoImages + forA("host x b"):                                        "invalid IP address",
		twoImages + forA("host x ::1\nhost X ::2"):                          "already has an address",
		twoImages + forA("user a:b:c"):                                      "invalid user",
		twoImages + forA("once\nready ping"):                                `"once" excludes`,
		twoImages + forA("depends on b"):                                    `expected "ready" or "started"`,
		twoImages + forA("depends started b") + "for b\nafter a\nend":       "cycle in the start order",
		twoImages + forA("once") + forA("respawn 1s"):                       `"once" excludes`,
		twoImages + forA("once\nclient c"):                                  "a client runs until the end",
		twoImages + "ready within 5s every 5s ping":                         "after the timeout",
		twoImages + "ready every 1s every 2s ping":                          `duplicate "every"`,
		"peers a\n" + forA("once"):                                          "only for servers",
		"peers a\n" + forA("program p\nuser 1"):                             `needs an "image" line`,
		"needs images\npeers a":                                             `no "image" line`,
		"needs images\npeers a b\nprogram p doc.go\n" + forA("image app:1"): "a local one for b",
	} {
		if _, err := parseFor("docker", src); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", src, err, want)
		}
	}
}

func TestRunnersRejectContainerLines(t *testing.T) {
	t.Parallel()
	for lines, want := range map[string]string{
		forA("once"): "process pods docker", "needs images": "pods docker", forA("image ./app.tar"): "process docker",
		forA("user 1"): "docker", forA("volume /x"): "pods docker", forA("alias x"): "docker", forA("mount doc.go /x"): "docker",
		forA("share x /x"): "docker", forA("share x /x read-only"): "pods docker", forA("share ./doc.go /x read-only"): "docker",
	} {
		for _, runner := range []string{"process", "pods", "docker"} {
			if _, err := parseFor(runner, twoImages+"program p $PORT\n"+lines); (err == nil) != strings.Contains(want, runner) {
				t.Errorf("%q with %s: got %v; it works with: %s", lines, runner, err, want)
			}
		}
	}
}

func TestReadyInterval(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"within 1m every 5s ping": "ping 1m0s 5s", "every 5s within 1m ping": "ping 1m0s 5s",
		"every 1m ping": "ping 1m30s 1m0s", "every node": "every node 0s 0s",
	} {
		s, err := parseFor("docker", twoImages+"ready "+line)
		if err != nil {
			t.Fatal(err)
		}
		if p := s.Program.Ready[0]; fmt.Sprint(p.Line, p.Within, p.Every) != want {
			t.Errorf("%s: got %v, want %s", line, p, want)
		}
	}
}

func TestLocalFileOrThatOfTheImage(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ lines, start, local string }{
		{"program cat testdata/grammar.json", "cat $DIR/testdata/grammar.json", "testdata/grammar.json"},
		{"program cat testdata/grammar.json\nneeds images", "cat testdata/grammar.json", ""},
		{"program doc.go", "./doc.go", "doc.go"},
		{"program doc.go\nneeds images", "doc.go", ""},
		{"program ./bin/start", "./bin/start", ""},
		{"program example.com/server", "example.com/server", "example.com/server"},
	} {
		s, err := parseFor("docker", twoImages+tt.lines)
		if err != nil {
			t.Fatal(err)
		}
		start, local := filepath.ToSlash(s.Program.Start.String()), strings.Join(s.LocalNames("a"), " ")
		if start != tt.start || local != tt.local {
			t.Errorf("%q: got %q with the local files %q, want %q with %q", tt.lines, start, local, tt.start, tt.local)
		}
	}
}

func TestPodsAcceptAConvertedProjectWithNotes(t *testing.T) {
	t.Parallel()
	s, err := parseFor("pods", "edition 2\n"+twoImages+"program p\nready when up\n"+
		forA("volume /x\nvolume /run empty 1777\nexpose 80\ndepends started b\nrespawn 1s on-failure\nhealthcheck timeout 1s = true"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`ignores "volume"`, "cannot see the EXPOSE"} {
		if !strings.Contains(strings.Join(s.Notes, "\n"), want) {
			t.Errorf("got the notes %q, want %q", s.Notes, want)
		}
	}
}
