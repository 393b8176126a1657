package fast

import (
	"fmt"
	"strings"
	"testing"
)

// TestLinks compares the times on links with arithmetic.
func TestLinks(t *testing.T) {
	t.Parallel()
	const joined = "profile wan\nall init\nexpect all within 1m members alive = 9\nlab sleep 10s\n"
	// 8 times 100 kB need 6.4 s at 1 Mbit/s. Headers, acknowledgements and gossip add a tenth.
	transfer := func(send, receivers, count string) string {
		return joined +
			"lab heal\nrepeat 20 as i\n" + send + " $i:" + strings.Repeat("x", 5000) + "\nend\n" +
			"expect " + receivers + " never 6s event message text~^20:\n" +
			"expect " + receivers + " within 1400ms event message x " + count + "\n"
	}
	// A ping passes each latency twice. --latency lan adds at most 1 ms.
	ping := func(from, to string, ms int) string {
		const steps = "%[1]s ping %[2]s\n%[1]s ping %[2]s\nexpect %[1]s json rtt ~ /^(%[3]d|%[4]d)[.m]/\n"
		return fmt.Sprintf(steps, from, to, ms, ms+1) // the first ping opens the connection
	}
	for name, src := range map[string]string{
		"uplink":   "link hub up 1Mbit/s\n" + transfer("hub msg", "p[1..8]", "20"),
		"downlink": "link hub down 1Mbit/s\n" + transfer("p[1..8] tell hub", "hub", "160"),
		"latencies add up": "link hub,p1 latency 10ms\nlink hub <-> p[1..2] latency 90ms\n" + joined +
			ping("hub", "p1", 220) + ping("p2", "hub", 200) + ping("p1", "p2", 20) +
			"lab latency 5ms\n" + ping("hub", "p1", 230) + "lab heal\n" + ping("hub", "p1", 220) +
			"lab restart hub\nhub init\nexpect hub within 1m members alive = 9\n" + ping("hub", "p1", 220) +
			"expect p1 event fault active=true x 1\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			passes(t, specOfText(t, "links.lab", "peers hub p[1..8]\n"+src, nil))
		})
	}
}
