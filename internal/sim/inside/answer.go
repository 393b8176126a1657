package inside

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// answer runs each line that arrives as a sim.Question, and sends the result to the host.
func answer(c *suite.Coordinator) {
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, syscall.Signal(sim.Question))
	var mu sync.Mutex
	var a sim.Answered // guarded by mu
	var live *suite.Live
	for range asked {
		if live == nil {
			l := c.Live(func(c record.Change) {
				mu.Lock()
				defer mu.Unlock()
				if c.Step != nil && c.Step.Status != record.Running {
					a.Steps = append(a.Steps, *c.Step)
				}
			})
			l.Visiting, live = true, &l
		}
		line, err := os.ReadFile(sim.QuestionFile)
		passed := false
		if err == nil {
			passed, err = live.Run(context.Background(), string(line))
		}
		mu.Lock()
		if a.Passed = passed; err != nil {
			a.Err = reason(err)
		}
		text, _ := json.Marshal(a) // cannot fail
		a = sim.Answered{}
		mu.Unlock()
		ask(sim.Answer, "", string(text))
	}
}

// reason returns the mistakes of a line without its place in a file.
func reason(err error) string {
	if mistakes, ok := errors.AsType[suite.Errors](err); ok {
		return strings.Join(phrase.Each(mistakes, func(m *suite.Error) string { return m.Mistake.Error() }), "; ")
	}
	return err.Error()
}
