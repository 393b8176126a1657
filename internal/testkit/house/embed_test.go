package house

import (
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
)

// TestEmbeddedLabIsLight checks that programs that call peerlab.Main do not link etcd's server, or
// libraries of clouds or Kubernetes. These take long to compile.
func TestEmbeddedLabIsLight(t *testing.T) {
	t.Parallel()
	linksNone(t, modulePath, "go.etcd.io/etcd/server/", "cloud.google.com/", "google.golang.org/api/", "k8s.io/")
}

// TestEvalIsOptional checks that only programs that import package eval have the command. It lets users
// run code, and makes the linker keep all exported methods.
func TestEvalIsOptional(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	for _, core := range []string{"", "/app", "/peer", "/labtest", "/cmd/...", "/internal/..."} {
		linksNone(t, modulePath+core, modulePath+"/app/eval")
	}
}

// TestPeerIsLight checks that a service with a peer inside links no coordinator, simulation, prompt,
// command line, etcd client or netlink library.
func TestPeerIsLight(t *testing.T) {
	t.Parallel()
	linksNone(t, modulePath+"/peer", modulePath+"/internal/testcoord/crew", modulePath+"/internal/sim",
		"github.com/c-bata/go-prompt", "github.com/spf13/", "go.etcd.io/etcd/",
		"github.com/google/nftables", "github.com/vishvananda/netlink")
}

// TestGuestIsLight checks that the machines of a simulation, which have no store, link no etcd client
// or netlink library.
func TestGuestIsLight(t *testing.T) {
	need.Slow(t)
	packages(t) // caches the packages of this platform for other tests
	t.Setenv("GOOS", "wasip1")
	t.Setenv("GOARCH", "wasm")
	linksNone(t, modulePath+"/cmd/peerlab", "go.etcd.io/", "go.uber.org/zap",
		"github.com/google/nftables", "github.com/vishvananda/netlink")
}

// TestOnlyCommandLineReadsImages checks that services, guests and workers do not link the libraries
// that read and pull images. Each first build of a simulation would compile them again.
func TestOnlyCommandLineReadsImages(t *testing.T) {
	need.Slow(t)
	libraries := []string{"github.com/google/go-containerregistry", "github.com/docker/", "github.com/klauspost/"}
	linksNone(t, modulePath+"/peer", libraries...)
	linksNone(t, modulePath+"/internal/sim/...", libraries...)
	for name, env := range map[string]map[string]string{
		"worker":       {"GOFLAGS": "-tags=peerlab_seeded"},
		"native guest": {"GOFLAGS": "-tags=peerlab_native,peerlab_machines", "GOOS": "linux", "GOARCH": "amd64"},
		"WebAssembly":  {"GOOS": "wasip1", "GOARCH": "wasm"},
	} {
		t.Run(name, func(t *testing.T) {
			for key, value := range env {
				t.Setenv(key, value)
			}
			linksNone(t, modulePath, libraries...)
			linksNone(t, modulePath+"/labtest", libraries...)
		})
	}
}

// linksNone checks that a package needs no package whose path begins with one of the prefixes.
func linksNone(t *testing.T, path string, prefixes ...string) {
	t.Helper()
	packages(t) // invalidates cached test results after a new import
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", path).Output()
	if err != nil {
		t.Fatal(err)
	}
	for pkg := range strings.FieldsSeq(string(out)) {
		for _, heavy := range prefixes {
			if strings.HasPrefix(pkg, heavy) {
				t.Errorf("%s links %s", path, pkg)
			}
		}
	}
}
