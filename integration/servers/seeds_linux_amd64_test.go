package servers

import (
	"flag"
	"fmt"
	"path/filepath"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
)

var earlier = flag.String("earlier", "", "compare BenchmarkSeeds with the checkout in this `directory`")

// BenchmarkSeeds measures what a seed of an ordinary service costs under "lab chaos cloud".
func BenchmarkSeeds(b *testing.B) {
	need.Programs(b, "/usr/bin/python3", "redis-server", "redis-cli")
	builds := map[string]string{"now": program.Peerlab(b)}
	if *earlier != "" {
		builds["earlier"] = program.Build(b, filepath.Join(*earlier, "cmd", "peerlab"))
	}
	for _, name := range []string{"python", "redis"} {
		b.Run(name, func(b *testing.B) {
			const seeds = 32 // styles differ much in their costs
			search := fmt.Sprintf("explore --fast --jobs 1 --shrink 0 ../integration/servers/testdata/seeds/%s.lab --seeds 1..", name)
			for build, peerlab := range builds {
				cost(b, peerlab, search+"1") // fills the caches
				all, _ := cost(b, peerlab, fmt.Sprint(search, seeds))
				b.ReportMetric(all/seeds, build+"-s/seed")
			}
		})
	}
}
