package coordinator

import (
	"strings"
	"testing"
)

// TestAnnotationsFitGitHub checks that no failure vanishes behind the ten errors that GitHub keeps.
func TestAnnotationsFitGitHub(t *testing.T) {
	t.Parallel()
	for failures, wantLast := range map[int]string{10: "line=10,title=step::failed\n", 25: "::error::16 more failures are in the log of this step\n"} {
		var out strings.Builder
		a := &annotations{}
		end := a.begin(&out)
		for line := range failures {
			a.add("a.lab", line+1, "step", "failed")
		}
		end()
		if got := out.String(); strings.Count(got, "::error") != 10 || !strings.HasSuffix(got, wantLast) {
			t.Errorf("%d failures: got\n%swant 10 errors that end with %q", failures, got, wantLast)
		}
	}
}
