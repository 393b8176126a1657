package inside

import (
	"context"
	"os"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/interp"
)

// answerQuestions serves the prompt of a replay. The host, which simulates this machine, writes a
// line of a suite to a file, and sends the signal sim.Question. answerQuestions runs each such
// line, and sends the result back.
func answerQuestions(c *interp.Coordinator) {
	asked := make(chan os.Signal, 1)
	notify(asked, sim.Question)
	var visitor *sim.Visitor
	for range asked {
		if visitor == nil {
			visitor = sim.NewVisitor(c)
		}
		line, _ := os.ReadFile(sim.QuestionFile) // the host has just written it
		ask(sim.Answer, "", string(visitor.Ask(context.Background(), string(line))))
	}
}
