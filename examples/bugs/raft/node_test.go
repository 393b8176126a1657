package main

import "testing"

// cluster is three nodes whose messages arrive in order, once in each tick.
type cluster struct {
	nodes    [3]*Node
	records  [3][]Record
	inFlight []func()
	isolated int
}

type testHost struct {
	*cluster
	self int
}

func (testHost) Elected(int)     {}
func (h testHost) Save(r Record) { h.records[h.self] = append(h.records[h.self], r) }

func (h testHost) Send(to int, m Message) {
	if to != h.isolated && h.self != h.isolated {
		h.inFlight = append(h.inFlight, func() { h.nodes[to].Receive(h.self, m) })
	}
}

// start starts all nodes from their records.
func (c *cluster) start(mistake string) {
	c.isolated, c.inFlight = nobody, nil
	for i := range c.nodes {
		c.nodes[i] = newNode(testHost{c, i}, mistake, i, len(c.nodes), c.records[i])
	}
}

// do returns the answer to a request, or "timeout".
func (c *cluster) do(node int, key, value string) string {
	answer := "timeout"
	cancel := c.nodes[node].Do(key, value, func(v string) { answer = v })
	defer cancel()
	for tick := 0; tick < 1000 && answer == "timeout"; tick++ {
		arriving := c.inFlight
		c.inFlight = nil
		for _, deliver := range arriving {
			deliver()
		}
		for _, n := range c.nodes {
			n.Tick()
		}
	}
	return answer
}

func TestWritesSurviveSnapshotAndRestart(t *testing.T) {
	t.Parallel()
	var c cluster
	c.start("none")
	c.isolated = 2
	c.do(0, "colour", "blue")
	for range snapshotEvery {
		c.do(1, "shape", "round")
	}
	c.start("none")
	c.isolated = 0 // so the majority needs the node that has missed all writes
	if got := c.do(2, "colour", ""); got != "blue" {
		t.Errorf("got %q, want blue", got)
	}
}

func TestReadAtIsolatedLeader(t *testing.T) {
	t.Parallel()
	for mistake, want := range map[string]string{"none": "timeout", "local-read": "old"} {
		var c cluster
		c.start(mistake)
		c.do(0, "key", "old")
		c.isolated = c.nodes[0].leader
		c.do((c.isolated+1)%len(c.nodes), "key", "new")
		if got := c.do(c.isolated, "key", ""); got != want {
			t.Errorf("mistake %s: got %q, want %q", mistake, got, want)
		}
	}
}
