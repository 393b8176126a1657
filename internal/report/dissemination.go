package report

import (
	"time"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// This file computes how fast news spread among the peers, and compares that with the epidemic
// model. A piece of news is a message, or the fact that a member joined, left or was lost.

// A page has at most maxCurvesPerKind pieces of news of each kind. disseminationStepBudget limits
// the total number of points in all their curves.
const maxCurvesPerKind, disseminationStepBudget = 500, 20_000

// disseminationList has the dissemination curves of a run, for page/news.js. Durations are
// nanoseconds.
type disseminationList struct {
	Pieces []disseminationCurve `json:"pieces"`
	// Counts has the number of pieces of each kind, with those that the page has no room for.
	Counts map[string]int `json:"counts"`
	// Partial is set if the record lacks events.
	Partial bool `json:"partial"`
}

// disseminationCurve shows the fraction of peers that knew one piece of news, over time.
type disseminationCurve struct {
	Kind  string `json:"kind"`
	Title string `json:"title"`
	// Cause is the time of the event that caused the news, such as a crash, or nil if it is
	// unknown.
	Cause *time.Duration `json:"cause"`
	// First is the peer that knew first, and Start is when. If no peer ever knew, Start equals
	// Cause.
	First string        `json:"first"`
	Start time.Duration `json:"start"`
	Curve cdfCurve      `json:"curve"`
	// Measured has, for each of reportedFractions, the time until that fraction of the peers knew.
	Measured []record.Number        `json:"measured"`
	Expected *expectedDissemination `json:"expected"`
}

// expectedDissemination is the curve that the epidemic model predicts.
type expectedDissemination struct {
	Fanout   int             `json:"fanout"`
	Interval time.Duration   `json:"interval"`
	Rounds   [][2]float32    `json:"rounds"` // the time of each round, and the share that knows after it
	Until    []record.Number `json:"until"`  // for each of reportedFractions
}

// reportedFractions are the fractions of peers for which the table in news.js shows a time.
var reportedFractions = []float64{0.5, 0.95, 1}

// disseminationsOf returns a curve for each piece of news in a run. events must be on the common
// clock of the run, as record.Run.Aligned returns them.
func disseminationsOf(r *record.Run, events []record.Event) *disseminationList {
	list := &disseminationList{
		Pieces: []disseminationCurve{}, Counts: map[string]int{}, Partial: r.Missed > 0 || len(r.LeftOut) > 0,
	}
	var kept []measure.News
	for _, n := range measure.NewsOf(r, events) {
		list.Counts[n.Kind]++
		if list.Counts[n.Kind] <= maxCurvesPerKind {
			kept = append(kept, n)
		}
	}
	for _, n := range kept {
		piece := disseminationCurve{
			Kind: n.Kind, Title: shortText(n.Peer) + " " + n.Kind, Cause: n.Cause,
			Curve: curveOf(n.Knew, n.Due, min(disseminationStepBudget/len(kept), curveSteps)),
		}
		if len(n.Knew) > 0 {
			piece.First, piece.Start = shortText(n.Knew[0].Peer), n.Knew[0].From
		} else {
			piece.Start = *n.Cause
		}
		for _, share := range reportedFractions {
			piece.Measured = append(piece.Measured, n.Until(share))
		}
		if n.Kind == "message" { // the model fits only membership gossip, not messages
			piece.Title = shortText(n.Peer) + ": " + cutTo(n.Text, 60)
		} else {
			piece.Expected = expectedOf(measure.Epidemic{Peers: n.Due, Gossip: r.Gossip})
		}
		list.Pieces = append(list.Pieces, piece)
	}
	return list
}

// expectedOf returns the curve that the model predicts, or nil if the gossip settings are unknown.
func expectedOf(e measure.Epidemic) *expectedDissemination {
	if e.Interval <= 0 || e.Fanout <= 0 || e.RetransmitMult <= 0 {
		return nil
	}
	x := &expectedDissemination{Fanout: e.Fanout, Interval: e.Interval}
	for round, known := range e.Known() {
		x.Rounds = append(x.Rounds, [2]float32{float32(e.Round(round)), float32(known) / float32(e.Peers)})
	}
	for _, share := range reportedFractions {
		until := record.Never
		if d, ok := e.Until(share); ok {
			until = record.Number(d)
		}
		x.Until = append(x.Until, until)
	}
	return x
}
