package suite

import (
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	programKind("metrics", 1, "metrics GET http://localhost:8080/metrics", (*parser).metrics,
		docRow{"metrics ACTION", "reads the program's own [metrics](servers.md#prometheus), in the text format of Prometheus"})
	kinds["metrics"].matchesForm = func(_ *parser, l words.Line) bool { return program.Line(textsOf(l.After(1))).IsRequest() }
}

// metrics parses the header line "metrics ACTION", where ACTION is an HTTP request or a client
// program that yields a server's Prometheus page. It defines the action as a command of the peers,
// which checks of metrics then run.
func (p *parser) metrics(l words.Line) error {
	if err := p.scope.rejectDuplicate(l); err != nil {
		return err
	}
	action, err := p.action(l.After(1), expect.MetricsPage)
	if err == nil {
		p.needAtEnd(l, CanCommand)
		p.suite.neededClients[expect.MetricsPage] = true
		p.scope.spec.Commands = append(p.scope.spec.Commands, program.Command{Name: expect.MetricsPage, Action: action})
	}
	return err
}
