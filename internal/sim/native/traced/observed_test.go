//go:build linux && amd64

package traced

import (
	"debug/elf"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/sim/machine"
)

type callRecorder struct{ strings.Builder }

func (r *callRecorder) Called(_ *machine.Process, _ int32, text string) { r.WriteString(text + "\n") }
func (*callRecorder) Crashed(*machine.Process, string)                  {}
func (*callRecorder) StopsLoop(*machine.Process, time.Duration) bool    { return false }

func TestObserverDoesNotChangeARun(t *testing.T) {
	t.Parallel()
	run := func(o Observer) string {
		l := newLab(t, 1, "")
		l.engine.Observer = o
		l.shell("echo 'a\x1b' > f; cat f missing | head -n 1; exit 3")
		return l.after(t, time.Second) + l.log.String()
	}
	var calls callRecorder
	if run(&calls) != run(nil) {
		t.Error("the runs differ")
	}
	for _, want := range []string{
		`"f", O_WRONLY|O_CREAT|O_TRUNC, 0666) = 3`, `write(1</tmp/f>, "a\x1b\n", 3) = 3`, `read(0, "a\x1b\n", `,
		`["cat" "f" "missing"]`, "= -1 ENOENT", "+++ exited with 3 +++",
	} {
		if !strings.Contains(calls.String(), want) {
			t.Errorf("%s is missing in:\n%s", want, calls.String())
		}
	}
}

func TestCoreReportsWhatItsLimitCuts(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	p := l.start("/bin/sleep", "10")
	l.after(t, time.Second)
	for limit, wantCut := range map[int64]bool{machine.PageSize: true, 1 << 30: false} {
		f := must(os.Create(filepath.Join(t.TempDir(), "core")))
		t.Cleanup(func() { _ = f.Close() })
		info := must(p.Instance().(Dumpable).WriteCore(f, limit))
		if _, err := elf.NewFile(f); err != nil || (info.Cut > 0) != wantCut {
			t.Errorf("limit %d: got error %v, and %d bytes cut; want a cut: %t", limit, err, info.Cut, wantCut)
		}
	}
}
