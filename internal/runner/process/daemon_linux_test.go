package process

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// tool is a script. "detach NAME" leaves a process behind in a session of its own, and writes its ID
// to the file NAME. "state NAME" prints its state.
const tool = `cd "$(dirname "$0")"
case $1 in
state) pid=$(cat $2) || exit; cut -d' ' -f3 /proc/$pid/stat 2>&- || echo gone;;
detach) pid=$(setsid sh -c 'echo $$; exec sleep 600 >&-' 2>&- &); echo $pid >$2.new; mv $2.new $2
esac
`

func TestFaultsReachTheBackground(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testfile.Write(t, filepath.Join(dir, "tool"), tool)
	r, err := (&bench{t: t}).run(t.Context(), strings.ReplaceAll(`program sh DIR/tool detach $SELF
ready sh DIR/tool state $SELF
command tool what name = sh DIR/tool
peers alice bob
lab freeze alice
bob tool state alice
expect bob output ~ /^[TD]/
lab thaw alice
bob tool state alice
expect bob output ~ /^[RSD]/
bob tool detach child
lab kill alice
bob tool state alice
expect bob output = gone
bob tool state child
expect bob output ~ /^[RSD]/
`, "DIR", dir), ignore)
	if err != nil || !r.OK() {
		t.Fatalf("got error %v and record %+v, want a passed run", err, r)
	}
	for _, name := range []string{"bob", "child"} {
		if _, err := os.Stat("/proc/" + strings.TrimSpace(testfile.Read(t, dir, name))); err == nil {
			t.Errorf("%s outlives the run", name)
		}
	}
}
