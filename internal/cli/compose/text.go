package compose

import (
	"bytes"
	"fmt"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// The system defines these names, so that the suite stays right when the services change.
const (
	healthGroup   = "health-checked"
	healthCommand = "healthcheck"
	healthParam   = "health_timeout"
)

// systemText returns the file that describes the services.
func (c *converter) systemText() []byte {
	var text bytes.Buffer
	fmt.Fprintf(&text, "%s, which overwrites it. Put your own lines into %s.lab.\n", generatedMark, c.suiteName)
	text.WriteString("needs   images\n")
	if len(c.secrets) > 0 {
		fmt.Fprintf(&text, "secrets %s # not in git; \"peerlab new --compose\" writes it\n", c.privatePath(secretsFile))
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

# To check that no acknowledged write is lost, adapt and uncomment these commands and the workload.
# for     {peer}
#   command add value = POST http://localhost:8000/values/$value
#   command list = GET http://localhost:8000/values
# end

{setup}lab     chaos cloud for 30s &
# workload set add "add" read "list" at {peer} recovery 30s for 30s
wait
{health}
`

// setupSteps are for services without a health check, which count as ready before they have started.
const setupSteps = `# Services without a healthcheck get some time to set up their files, which then become durable.
lab     sleep 30s
[sim]   lab disk all sync

`

// suiteText returns the first version of the user's suite.
func (c *converter) suiteText() []byte {
	untested, setup := "requests, data", ""
	if len(c.unchecked) > 0 {
		untested += ", health of " + phrase.List(c.unchecked)
		setup = setupSteps
	}
	health := fmt.Sprintf("retry   %s within $%s %s", healthGroup, healthParam, healthCommand)
	if len(c.checked) == 0 {
		health = "# Once a service has a healthcheck, convert again and uncomment this line.\n# " + health
	}
	return []byte(strings.NewReplacer(
		"{title}", quote(fmt.Sprintf("%s (not tested: %s)", c.suiteName, untested)),
		"{system}", quote(c.suiteName+systemSuffix),
		"{peer}", c.services()[0].peers[0],
		"{setup}", setup,
		"{health}", health,
	).Replace(suiteTemplate))
}
