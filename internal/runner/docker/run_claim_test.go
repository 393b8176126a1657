package docker

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

func TestTakeOver(t *testing.T) {
	t.Parallel()
	mine, theirs, now := t.TempDir(), t.TempDir(), time.Now()
	old := now.Add(-2 * abandonedAfter)
	alive, killed := newClaim(mine, old), newClaim(mine, now)
	defer func() { _ = alive.lock.Close() }()
	_ = killed.lock.Close() // as the system does
	for _, tt := range []struct {
		what, dir, name string
		active, want    bool
	}{
		{"my old run without containers", mine, alive.name, false, false},
		{"my killed run", mine, killed.name, true, true},
		{"another user's starting run", theirs, killed.name, false, false},
		{"another user's long run", theirs, alive.name, true, false},
		{"another user's abandoned run", theirs, alive.name, false, true},
		{"a starting run without a cache", "", newClaim("", now).name, false, false},
	} {
		c, dead := claimIfDead(tt.dir, tt.name, tt.active, now)
		if c.lock != nil {
			_ = c.lock.Close()
		}
		if dead != tt.want {
			t.Errorf("%s: got dead = %t, want %t", tt.what, dead, tt.want)
		}
	}
}

func TestFailedRemovalIsTriedAgain(t *testing.T) {
	t.Parallel()
	dir, busy := t.TempDir(), errors.New("has active endpoints")
	c := newClaim(dir, time.Now())
	e := &engine{run: func(_ context.Context, cmd dockerCall) (string, error) {
		switch strings.Join(cmd.args[:2], " ") {
		case "network ls":
			return c.name + "|||" + c.name, nil
		case "network rm":
			return "", busy
		}
		return "", nil
	}}
	if err := e.remove(t.Context(), c); !errors.Is(err, busy) {
		t.Fatalf("got %v, want %v", err, busy)
	}
	busy = nil
	if err := e.removeAbandoned(t.Context(), dir, t.Logf); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the claim is still there: %v", left)
	}
}
