package report

import (
	"time"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// A page has at most newsPerKind pieces of news of each kind. All their curves share newsSteps steps.
const newsPerKind, newsSteps = 500, 20_000

// newsList has the news of a run, for the scripts. Durations are nanoseconds.
type newsList struct {
	Pieces []news `json:"pieces"`
	// Counts has the number of pieces of each kind, with those that the page has no room for.
	Counts map[string]int `json:"counts"`
	// Partial is set if the record lacks events.
	Partial bool `json:"partial"`
}

type news struct {
	Kind  string         `json:"kind"`
	Title string         `json:"title"`
	Cause *time.Duration `json:"cause"`
	// First is the peer that knew first, and Start is when. Without such a peer, Start is the cause.
	First    string          `json:"first"`
	Start    time.Duration   `json:"start"`
	Curve    curve           `json:"curve"`
	Measured []record.Number `json:"measured"` // for each of newsShares
	Expected *expectedNews   `json:"expected"`
}

// expectedNews is what theory says about a piece of news.
type expectedNews struct {
	Fanout   int             `json:"fanout"`
	Interval time.Duration   `json:"interval"`
	Rounds   [][2]float32    `json:"rounds"` // the time of each round, and the share that knows after it
	Until    []record.Number `json:"until"`  // for each of newsShares
}

// newsShares are those of the table in news.js.
var newsShares = []float64{0.5, 0.95, 1}

// newsOf returns the news in the aligned events of a run.
func newsOf(r *record.Run, events []record.Event) *newsList {
	list := &newsList{Pieces: []news{}, Counts: map[string]int{}, Partial: r.Missed > 0 || len(r.LeftOut) > 0}
	var kept []measure.News
	for _, n := range measure.NewsOf(r, events) {
		list.Counts[n.Kind]++
		if list.Counts[n.Kind] <= newsPerKind {
			kept = append(kept, n)
		}
	}
	for _, n := range kept {
		piece := news{
			Kind: n.Kind, Title: short(n.Peer) + " " + n.Kind, Cause: n.Cause,
			Curve: curveOf(n.Knew, n.Due, min(newsSteps/len(kept), curveSteps)),
		}
		if len(n.Knew) > 0 {
			piece.First, piece.Start = short(n.Knew[0].Peer), n.Knew[0].From
		} else {
			piece.Start = *n.Cause
		}
		for _, share := range newsShares {
			piece.Measured = append(piece.Measured, n.Until(share))
		}
		if n.Kind == "message" { // applications send these in their own ways
			piece.Title = short(n.Peer) + ": " + cutTo(n.Text, 60)
		} else {
			piece.Expected = expectedOf(measure.Epidemic{Peers: n.Due, Gossip: r.Gossip})
		}
		list.Pieces = append(list.Pieces, piece)
	}
	return list
}

// expectedOf returns nil if the run does not say how its members gossip.
func expectedOf(e measure.Epidemic) *expectedNews {
	if e.Interval <= 0 || e.Fanout <= 0 || e.RetransmitMult <= 0 {
		return nil
	}
	x := &expectedNews{Fanout: e.Fanout, Interval: e.Interval}
	for round, known := range e.Known() {
		x.Rounds = append(x.Rounds, [2]float32{float32(e.Round(round)), float32(known) / float32(e.Peers)})
	}
	for _, share := range newsShares {
		until := record.Never
		if d, ok := e.Until(share); ok {
			until = record.Number(d)
		}
		x.Until = append(x.Until, until)
	}
	return x
}
