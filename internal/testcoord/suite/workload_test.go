package suite

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testcoord/workload"
)

func TestWorkloadShapes(t *testing.T) {
	t.Parallel()
	const redis, node = "command redis = redis-cli\n", "program a\n"
	for src, want := range map[string]workload.Commands{
		redis + `workload register read "redis get" write "redis set"`:               {"read": "redis get k$KEY", "write": "redis set k$KEY $VALUE"},
		redis + `workload register read "redis get x" write "redis set x"`:           {"read": "redis get x", "write": "redis set x $VALUE"},
		redis + `workload set add "redis sadd" read "redis smembers"`:                {"read": "redis smembers s$KEY", "add": "redis sadd s$KEY $VALUE"},
		redis + `workload set add "redis rpush l" read "redis lrange l 0 9"`:         {"read": "redis lrange l 0 9", "add": "redis rpush l $VALUE"},
		"command r = c get x\ncommand w = c set x\nworkload register read r write w": {"read": "r", "write": "w $VALUE"},
		"command r = a\ncommand w v = b\nworkload register read r write w":           {"read": "r", "write": "w $VALUE"},
		"command r k = a\ncommand w k v = b\nworkload set add w read r":              {"read": "r s$KEY", "add": "w s$KEY $VALUE"},
		node + `workload set add "call add" read "call read"`:                        {"read": "call read", "add": "call add element=$VALUE"},
		node + `workload register read "call get" write "call put v=$VALUE"`:         {"read": "call get", "write": "call put v=$VALUE"},
	} {
		s, err := parse("x.lab", strings.Replace(src, "workload", "peers n0\nworkload", 1))
		if err != nil {
			t.Errorf("%s: %v", src, err)
		} else if diff := cmp.Diff(want, s.Steps[0].Action.(*CommandWorkload).Jobs.V[0].Commands); diff != "" {
			t.Errorf("%s: %s", src, diff)
		}
	}
}

func TestWrongWorkloadsForNodes(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"workload lin-kv":                               "set concurrency to 2n",
		"workload echo rate 1000 for 1h":                "the maximum is 500000",
		"workload kafka key-count 1000000000":           "at most 1000000",
		"workload echo rate 1 rate 2":                   `"rate 1" has no effect, because "rate 2" overrides it`,
		"workload broadcast topology ring":              "use one of grid",
		"workload g-counter &\nworkload pn-counter":     "only one counter",
		"workload g-set &\nworkload g-set":              "",
		"workload echo topology line":                   "topology has no effect on the workload echo",
		"c = n0 call c\nworkload lin-kv concurrency $c": "",
	} {
		s, err := parse("x.lab", "program a\npeers n0\n"+steps)
		if err == nil {
			err = errors.New(strings.Join(s.Notes, "\n"))
		}
		if got := err.Error(); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s:\ngot %q, want %q", steps, got, want)
		}
	}
}
