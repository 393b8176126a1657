package kubernetes

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// forgetful has a server in Go that needs a file. It loses the value in some seeds.
const forgetful = `program 'SERVER' -members members.txt -sync=false
env     NAME = $SELF
ready   GET http://localhost:8080/health
command get key       = GET http://localhost:8080/keys/$key
command put key value = PUT http://localhost:8080/keys/$key $value
peers   alice
alice   put colour blue
lab     chaos kill,freeze for 300ms
alice   get colour
expect  alice output = blue
`

// sizes has a measure that depends on both of its params.
const sizes = `param   n = 2
param   pause = 1s
peers   p[1..$n]
measure took from command line=init to command line="echo done"
all     init
lab     sleep $pause
all     echo done
`

// searcher starts searches of the suite forgetful.
type searcher struct {
	cluster       *sandbox.Cluster
	peerlab, file string
	pods          []string // the flags for two pods
}

func newSearcher(t *testing.T, c *sandbox.Cluster, namespace string) *searcher {
	t.Helper()
	s := &searcher{cluster: c, peerlab: filepath.Join(t.TempDir(), "peerlab")}
	program.Static(t, "../../cmd/peerlab", s.peerlab, program.Simulates)
	image := c.Image(t, "registry.example/simulates:1", sandbox.Contents{
		Files: map[string]string{"/peerlab": s.peerlab}, Entrypoint: []string{"/peerlab"}, User: sandbox.Unprivileged,
	})
	s.pods = []string{"--pods", "2", "--image", image, "--listen", sandbox.Address + ":0", "--namespace", namespace}
	server, err := filepath.Abs(examples + "/register/server")
	if err != nil {
		t.Fatal(err)
	}
	s.file = testfile.Temp(t, "forgetful.lab", edit(t, forgetful, "SERVER", server))
	testfile.Write(t, filepath.Join(filepath.Dir(s.file), "members.txt"), "alice:8080\n")
	return s
}

// shell starts a command line in the main module, where peerlab finds the source of its guest.
func (s *searcher) shell(t *testing.T, line string) *coordinator {
	t.Helper()
	repo, errRepo := filepath.Abs("../..")
	cache, errCache := os.UserCacheDir() // other tests have left the guest there
	if errRepo != nil || errCache != nil {
		t.Fatal(errRepo, errCache)
	}
	cmd := s.cluster.Command(t.Context(), "sh", "-c", `cd "$0" && exec `+line, repo)
	cmd.Env = append(cmd.Env, "XDG_CACHE_HOME="+cache, "PEERLAB_CACHE_GB="+os.Getenv("PEERLAB_CACHE_GB"))
	return start(t, cmd)
}

func (s *searcher) explore(t *testing.T, args ...string) *coordinator {
	t.Helper()
	return s.shell(t, s.peerlab+" coordinator explore "+s.file+" "+strings.Join(args, " "))
}

func (s *searcher) inPods(t *testing.T, args ...string) *coordinator {
	t.Helper()
	return s.explore(t, strings.Join(s.pods, " "), strings.Join(args, " "))
}

// study checks that pods give a study the same figures as one machine.
func (s *searcher) study(t *testing.T, out string) {
	t.Helper()
	line := s.peerlab + " coordinator study --vary n=2,3 --vary pause=1s,2s " + testfile.Temp(t, "sizes.lab", sizes)
	s.shell(t, line+" --report "+out+"/here").ends(t, 0, "PASS sizes  12 of 12 runs")
	s.shell(t, line+" --report "+out+"/pods "+strings.Join(s.pods, " ")).ends(t, 0, "PASS sizes  12 of 12 runs")
	if got, want := read(t, out, "pods/study.json"), read(t, out, "here/study.json"); got != want {
		t.Errorf("the study of the pods:\n%s\nthat of one machine:\n%s", got, want)
	}
}

// search checks that pods give the same result as one machine, even if one of them is deleted.
func search(t *testing.T, c *sandbox.Cluster, namespace string) {
	s, out := newSearcher(t, c, namespace), t.TempDir()
	s.explore(t, "--seeds 1..200 --out", out, "--json", out+"/here.json").ends(t, 1, "FAIL forgetful  200 seeds")

	r := s.inPods(t, "--seeds 1..200 --out", out, "--json", out+"/pods.json")
	r.prints(t, " fails: ")
	c.Kubectl(t, "delete", "pods", "-n", namespace, "-l", "batch.kubernetes.io/job-completion-index=0", "--wait=false")
	r.ends(t, 1, "shard-1: pod ", "FAIL forgetful  200 seeds")
	if got, want := read(t, out, "pods.json"), read(t, out, "here.json"); got != want {
		t.Errorf("the result of the pods:\n%s\nthat of one machine:\n%s", got, want)
	}
	repeat := regexp.MustCompile(`to repeat this run: (.*\.seed-.*)`).FindStringSubmatch(r.output.String())
	if repeat == nil {
		t.Fatal("there is no command that repeats the failure")
	}
	s.shell(t, repeat[1]).ends(t, 1, "FAIL forgetful.seed-", "alice output = blue")

	s.study(t, out)

	r = s.inPods(t, "--for 1h")
	r.prints(t, "2 pods attach")
	r.signal(t, os.Interrupt)
	r.ends(t, 130)
	s.inPods(t, "--image", c.PeerlabImage(t)).ends(t, 1, "ENDED forgetful  0 seeds", "built with the tag peerlab_guest")
}
