package template

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestProductionGuide runs the code that opens docs/production.md in a new module. Its ports are
// fixed, so its address is random.
func TestProductionGuide(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("other systems have only one loopback address")
	}
	ip := fmt.Sprintf("127.%d.%d.1", 1+rand.IntN(254), rand.IntN(256))
	peerlab, dir := program.Peerlab(t), filepath.Join(t.TempDir(), "greeter")
	run(t, "../..", peerlab, "new", dir)
	run(t, dir, peerlab, "certs", "--dir", ".", "--host", ip, "peer")
	testfile.Write(t, filepath.Join(dir, "token"), "sixteen bytes or more")

	_, code, _ := strings.Cut(testfile.Read(t, "../../docs/production.md"), "```go\n")
	code, _, _ = strings.Cut(code, "```")
	test := strings.NewReplacer("// CODE", code, "ADDRESS", ip).Replace(testfile.Read(t, "testdata/service_test.go.tmpl"))
	testfile.Write(t, filepath.Join(dir, "service_test.go"), test)
	if out, want := run(t, dir, "go", "test", "-v", "-run", "TestService", "."), "--- PASS: TestService"; !strings.Contains(out, want) {
		t.Errorf("want %q in\n%s", want, out)
	}
}
