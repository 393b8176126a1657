package browser

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestBrowserWatchesARealRun follows a run of real peers on the page, from the first step to the
// result.
func TestBrowserWatchesARealRun(t *testing.T) {
	file := filepath.Join(t.TempDir(), "one.lab")
	write := func(suite string) {
		t.Helper()
		testfile.Write(t, file, suite)
	}
	// The page first shows the first run, and then changes to the second.
	write("suite \"the first\"\nalice echo hi\n")
	b := openTab(t, 1280, 900)
	b.open(serveRuns(t, file))
	b.waitFor(`document.querySelector("h1").textContent === "the first" && document.querySelector("#verdict").textContent === "✓ passed"`)
	write(`suite "watched"
peers alice bob carol
all init
expect all within 10s members alive = 3
bob msg "<img src=x onerror=alert(1)>"
lab freeze carol
alice within 60s sleep 10s &
expect alice,bob within 60s members lost = 1
wait
lab kill carol
lab sleep 10s
`)
	const row = `(line) => [...document.querySelectorAll("tr.step")].find(r => r.cells[3].textContent === line)?.dataset.status`
	b.waitFor(`(` + row + `)("7") === "running" && document.querySelector("#verdict").textContent === "▸ running"`)
	b.waitFor(`/1 frozen/.test(document.querySelector("#now").textContent) && /waits for alice/.test(document.querySelector("#now").textContent)`)
	b.waitFor(`document.querySelectorAll("#diagram .origin").length >= 1 && document.querySelectorAll("#diagram .band").length >= 1`)
	b.waitFor(`[...document.querySelectorAll("#matrix td")].some(c => c.textContent === "X")`)
	b.waitFor(`(` + row + `)("11") === "running" && (` + row + `)("7") === "passed" && /1 killed/.test(document.querySelector("#now").textContent)`)
	b.waitFor(`document.querySelectorAll("#diagram .mark-killed").length === 1 && document.querySelectorAll("img").length === 0`)
	b.waitFor(`document.querySelector("#verdict").textContent === "✓ passed" && document.querySelectorAll("tr.step").length === 9 && !document.querySelector("#now").checkVisibility()`)
}

// serveRuns starts a coordinator that runs a suite whenever its file changes. It returns the URL of
// the page.
func serveRuns(t *testing.T, file string) string {
	t.Helper()
	cmd := exec.Command(program.Peerlab(t), "coordinator", "serve", "--watch", file)
	cmd.Env = append(os.Environ(), "HOME="+filepath.Dir(file), "XDG_STATE_HOME="+filepath.Dir(file))
	cmd.Stderr = t.Output()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if url := regexp.MustCompile(`https?://\S+:\d+`).FindString(lines.Text()); url != "" {
			go func() { _, _ = io.Copy(io.Discard, stdout) }() // otherwise a full pipe would block the coordinator
			return url + "/"
		}
	}
	t.Fatal("the coordinator printed no URL")
	return ""
}
