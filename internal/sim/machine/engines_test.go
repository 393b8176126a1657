package machine_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/rebuilt"
	"peerlab.example/peerlab/internal/sim/wasi"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// TestMain runs all tests with each engine.
func TestMain(m *testing.M) {
	ctx, tmp := context.Background(), must(os.MkdirTemp("", "machine"))
	code := runWith(m, "wasi", func(dir string) machine.Program {
		return must(wasi.Compile(ctx, must(wasi.NewRuntime(ctx, tmp)), must(guest.BuildNear(ctx, dir))))
	})
	if runtime.GOOS == "linux" && runtime.GOARCH == "amd64" {
		for _, engine := range []string{"native", "slots"} {
			code |= runWith(m, engine, func(dir string) machine.Program {
				p := &rebuilt.Program{File: filepath.Join(tmp, filepath.Base(dir)), InSlot: engine == "slots"}
				return must(p, gobuild.Builder{}.Build(ctx, must(gobuild.Find(ctx, dir, ".")), guest.NativeTarget(), p.File))
			})
		}
	}
	_ = os.RemoveAll(tmp)
	os.Exit(code)
}

func runWith(m *testing.M, engine string, build func(dir string) machine.Program) int {
	programs := map[string]func() machine.Program{}
	for _, name := range []string{"guest", "probe"} {
		programs[name] = sync.OnceValue(func() machine.Program {
			dir := filepath.Join("testdata", name)
			must(os.ReadDir(dir)) // so go test knows that it depends on these files
			return build(dir)
		})
	}
	machine.Engine.Native = engine != "wasi"
	machine.Engine.Program = func(name string) machine.Program { return programs[name]() }
	fmt.Println("engine:", engine)
	return m.Run()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
