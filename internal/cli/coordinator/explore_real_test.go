package coordinator

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// Runs cannot share a fixed port, whichever flag has it.
func TestExploreFixedPort(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"--runner process --listen 127.0.0.1:7700":                      "1 <nil>",
		"--runner docker --image x --advertise 127.0.0.1:7700":          "1 <nil>",
		"--runner docker --image x --advertise 127.0.0.1 --jobs 2":      "2 <nil>",
		"--runner docker --image x --advertise 127.0.0.1:7700 --jobs 2": "2 --jobs 2 needs a port for each run: --advertise",
		"--runner kubernetes --bootstrap-listen :7701 --jobs 2":         "2 --jobs 2 needs a port for each run: --bootstrap-listen",
	} {
		var f exploreCommand
		cmd := &cobra.Command{Use: "explore"}
		f.addFlags(cmd.Flags())
		f.real.addFlags(cmd, "search")
		if err := cmd.ParseFlags(strings.Fields(flags)); err != nil {
			t.Fatal(err)
		}
		err := f.real.checkFlags(cmd, &f.explore.Jobs)
		if got := fmt.Sprint(f.explore.Jobs, " ", err); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got jobs and error %q, want %q", flags, got, want)
		}
	}
}
