package host

import "testing"

func TestMatchesGlob(t *testing.T) {
	for pattern, want := range map[string]bool{
		"*.log": true, "1.log": true, "wal/*": true, "./wal/*.log": true, "/data/*/*": true,
		"wal": false, "./*.log": false, "/wal/*": false, "*.db": false,
	} {
		if got := matchesGlob(pattern, "/data/wal/1.log"); got != want {
			t.Errorf("%s: got %t, want %t", pattern, got, want)
		}
	}
}
