package compose

import (
	"strings"
	"testing"
)

func TestVolumesGetTheirDirectories(t *testing.T) {
	t.Parallel()
	p, err := decode([]byte(`{"services": {"app": {"image": "app",
		"tmpfs": ["/scratch", "/run:mode=755,size=1m", "/own:uid=70,mode=700", "/dev/shm"],
		"volumes": [{"type": "volume", "target": "/cache"}, {"type": "tmpfs", "target": "/long", "tmpfs": {"mode": 504}}]}}}`))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for line := range strings.Lines(string(convert(p, "shop").systemText())) {
		if rest, ok := strings.CutPrefix(line, "  volume "); ok {
			got = append(got, strings.TrimSpace(rest))
		}
	}
	if want := "/cache, /long empty 770, /scratch empty 1777, /run empty 755, /own empty 1777"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}
