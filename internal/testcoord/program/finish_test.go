package program

import (
	"testing"
	"time"
)

func TestUnprobed(t *testing.T) {
	t.Parallel()
	images := map[string]Image{"server": {Expose: []string{"80"}}, "checked": {Health: line("check")}}
	for name, tt := range map[string]struct {
		spec         Spec
		served, want bool
	}{
		"no port":                   {Spec{Image: "tool"}, true, true},
		"the image's port":          {Spec{Image: "server"}, false, false},
		"the image's health check":  {Spec{Image: "checked"}, false, false},
		"another command":           {Spec{Image: "server", ImageArgs: line("migrate")}, false, true},
		"one that has listened":     {Spec{Image: "server", ImageArgs: line("serve")}, true, false},
		"one that has its own port": {Spec{Image: "server", ImageArgs: line("serve"), Expose: []string{"80"}}, false, false},
	} {
		tt.spec.Kind, tt.spec.UpWithin = Server, time.Minute
		b := &baseProgram{spec: &tt.spec, run: &Run{Images: images}}
		if tt.served {
			b.wasReady.Store("a", true)
		}
		if got := b.Unprobed("a"); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
