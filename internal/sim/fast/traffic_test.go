package fast

import "testing"

func TestTrafficLeavesOutTheCoordinator(t *testing.T) {
	t.Parallel()
	r := simulated(t, specOfText(t, "traffic.lab", `peers alice bob
all echo hello
expect all always 1s metric net_sent_packets_total = 0
expect all metric net_received_packets_total = 0
all init
expect all metric net_sent_bytes_total > 0
expect all metric net_received_bytes_total > 0
lab kill alice
lab restart bob
expect bob always 1s metric net_sent_bytes_total = 0
`, nil))
	if !r.OK() {
		t.Errorf("got the steps %+v, want all to pass", r.Steps)
	}
}
