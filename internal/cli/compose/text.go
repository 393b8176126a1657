package compose

import (
	"bytes"
	"fmt"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// The system defines these names, so that the suite stays right when the services change.
const (
	healthGroup = "health-checked"
	healthParam = "health_timeout"
)

// systemText returns the file that describes the services.
func (c *converter) systemText() []byte {
	var text bytes.Buffer
	fmt.Fprintf(&text, "%s, which overwrites it. Put your own lines into %s.lab.\n", generatedMark, c.suiteName)
	text.WriteString("needs   images\n")
	if _, ok := c.private[secretsFile]; ok {
		fmt.Fprintf(&text, "secrets %s # not in git; \"peerlab new --compose\" writes it\n", c.privatePath(secretsFile))
	}
	for _, name := range sortedKeys(c.params) {
		fmt.Fprintf(&text, "param   %s = %s\n", name, quote(c.params[name]))
	}
	var peers []string
	for _, s := range c.services() {
		peers = append(peers, s.peers...)
	}
	fmt.Fprintf(&text, "peers   %s\n", strings.Join(peers, " "))
	if len(c.checked) > 0 {
		fmt.Fprintf(&text, "group   %s = %s\n", healthGroup, strings.Join(c.checked, " "))
		fmt.Fprintf(&text, "param   %s = %s\n", healthParam, c.healthTimeout)
	}
	text.WriteString(c.blocks.String())
	return text.Bytes()
}

const suiteTemplate = `# This suite checks that the services start, and that they recover from faults.
# Its title says what it does not test. Update the title when you add checks.
suite   {title}
edition 2
include {system}

# A service without a health check is ready when one of its ports accepts connections.
# If it never listens, although its image exposes a port, give it "expose none" in a "for" block here.
ready   within 5m when up

# To check that no acknowledged order is lost, adapt and uncomment these commands and the workload.
# for     {peer}
#   command create = POST http://localhost:8000/orders {"price":30}
#   command show id = GET http://localhost:8000/orders/$id
# end

lab     chaos cloud for 30s &
# workload mix at {peer} recovery 30s for 30s
#   id = create json id
#   expect show $id json price = 30
# end
wait
# After the last step, peerlab probes the health checks and ports again.
`

// suiteText returns the first version of the user's suite.
func (c *converter) suiteText() []byte {
	untested := "requests, data"
	if len(c.unchecked) > 0 {
		untested += ", health of " + phrase.List(c.unchecked)
	}
	return []byte(strings.NewReplacer(
		"{title}", quote(fmt.Sprintf("%s (not tested: %s)", c.suiteName, untested)),
		"{system}", quote(c.suiteName+systemSuffix),
		"{peer}", c.services()[0].peers[0],
	).Replace(suiteTemplate))
}
