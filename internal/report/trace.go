package report

import (
	"peerlab.example/peerlab/internal/testcoord/record"
)

// operation is a command of a peer, for the scripts. Times are microseconds.
type operation struct {
	Peer     string `json:"peer"`
	From     int64  `json:"from"`
	To       *int64 `json:"to"` // nil if the end is unknown
	Line     string `json:"line"`
	Result   string `json:"result,omitempty"`
	Err      string `json:"err,omitempty"`
	NoEffect bool   `json:"noEffect,omitempty"`
	Workload int    `json:"workload,omitempty"`
}

func operationOf(o record.Operation) operation {
	op := operation{
		Peer: short(o.Peer), From: o.Start.Microseconds(), Line: short(o.Line),
		Err: short(o.Err), NoEffect: o.NoEffect, Workload: o.Workload,
	}
	if o.Result != nil {
		op.Result = short(*o.Result)
	}
	if o.End > 0 {
		op.To = new(o.End.Microseconds())
	}
	return op
}
