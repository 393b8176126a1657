package inside

import (
	"context"
	"os"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/interp"
)

// answerQuestions runs each line that arrives as a sim.Question, and sends the result to the host.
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
