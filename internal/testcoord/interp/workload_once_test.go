package interp

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
)

const strictRegister = "strict\n" + register

// atNewKeys applies a quirk to the requests for write-once keys.
func atNewKeys(q quirk) quirk {
	return func(r request) (any, error) {
		if slices.Contains([]string{"k1", "k2", "k3"}, r.args[0]) {
			return r.do()
		}
		return q(r)
	}
}

func TestWriteOnceKeysShowALostWrite(t *testing.T) {
	t.Parallel()
	var writes atomic.Int32
	for want, q := range map[string]quirk{
		"not linearizable": only("put", func(r request) (any, error) {
			if writes.Add(1) == 5 {
				return "ok", nil
			}
			return r.do()
		}),
		"no peer has recovered": only("get", func(r request) (any, error) {
			if r.n > 100 {
				return nil, errors.New("checksum mismatch")
			}
			return r.do()
		}),
	} {
		if l, r, _ := runStore(t, strictRegister, atNewKeys(q)); r.OK() || !strings.Contains(l.out.String(), want) {
			t.Errorf("want a failure with %q\n%s", want, &l.out)
		}
	}
}

func TestOnlyStrictWithoutKeyCountAddsKeys(t *testing.T) {
	t.Parallel()
	for _, steps := range []string{register, strictRegister + " key-count 3"} {
		runStore(t, steps, atNewKeys(func(r request) (any, error) {
			t.Errorf("%s: got a request for %s", steps, r.args[0])
			return r.do()
		}))
	}
}

func TestWriteOnceKeysAreReadAtTheLeaderWithinConcurrency(t *testing.T) {
	t.Parallel()
	var busy atomic.Int32
	slow := atNewKeys(func(r request) (any, error) {
		defer busy.Add(-1)
		if n := busy.Add(1); n > 2 {
			t.Errorf("got %d requests at once, want at most 2", n)
		}
		_ = sleep.For(r.ctx, time.Millisecond)
		return r.do()
	})
	l, r, step := runStore(t, strictRegister+" rate 200 concurrency 2 serving any", func(r request) (any, error) {
		if r.peer != "carol" {
			return nil, errBusy
		}
		return slow(r)
	})
	if !r.OK() || !strings.Contains(step.Details[0], "write-once keys, none lost") {
		t.Errorf("got %q, want a pass with write-once keys\n%s", step.Details, &l.out)
	}
}

func TestWriteOnceKeysAreReadAtTheirShards(t *testing.T) {
	t.Parallel()
	l, r, step := runStore(t, strictRegister+" rate 500 recovery 1s", atNewKeys(func(r request) (any, error) {
		if n, _ := strconv.Atoi(r.args[0][1:]); r.peer != []string{"alice", "bob", "carol"}[n%3] {
			return "MOVED elsewhere", nil
		}
		return r.do()
	}))
	if !r.OK() || !strings.Contains(step.Details[0], "write-once keys, none lost") {
		t.Errorf("got %q, want a pass with write-once keys\n%s", step.Details, &l.out)
	}
}

func TestWriteOnceKeysDoNotHideStuckKeys(t *testing.T) {
	t.Parallel()
	l, r, _ := runStore(t, strictRegister, func(r request) (any, error) {
		if r.name != "get" && r.n > 100 && len(r.args[0]) == len("k1") {
			return nil, errBusy
		}
		return r.do()
	})
	if r.OK() || !strings.Contains(l.out.String(), "no peer has recovered") {
		t.Errorf("want no recovery\n%s", &l.out)
	}
}
