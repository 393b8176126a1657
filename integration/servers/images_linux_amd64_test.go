package servers

import (
	"fmt"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// BenchmarkImages compares seeds of the same suite with installed programs and in an image.
func BenchmarkImages(b *testing.B) {
	need.Programs(b, "redis-server", "redis-cli")
	peerlab, dir := program.Peerlab(b, program.Simulates), b.TempDir()
	home, files := sandbox.PostgresFiles(b)
	testimage.Write(b, dir+"/servers.tar", testimage.Contents{
		Programs: []string{"sh", "rm", "sync", "locale", "redis-server", "redis-cli"}, Files: files,
		Texts: map[string]string{"/etc/passwd": "peer:x:1:1::/:\n"}, User: "peer", WorkingDir: "/data",
	})
	for _, name := range []string{"redis", "postgres"} {
		b.Run(name, func(b *testing.B) {
			const seeds = 4
			suite := strings.ReplaceAll(testfile.Read(b, "testdata", "images", name+".lab"), "BIN", home+"/bin")
			perSeed := func(header string) float64 {
				search := "explore --fast --jobs 1 " + testfile.Write(b, dir+"/a.lab", header+suite) + " --seeds 1.."
				cost(b, peerlab, search+"1") // fills the caches
				all, _ := cost(b, peerlab, fmt.Sprint(search, seeds))
				return all / seeds
			}
			installed, inImage := perSeed(""), perSeed("image ./servers.tar\nneeds images\n")
			b.ReportMetric(installed, "installed-s/seed")
			b.ReportMetric(inImage, "image-s/seed")
			b.ReportMetric(inImage/installed, "ratio")
		})
	}
}
