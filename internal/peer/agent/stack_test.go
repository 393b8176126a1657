package agent

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

func TestStackOnlyIfStuck(t *testing.T) {
	t.Parallel()
	nothing := func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil }
	table, err := command.New(app.Spec{Name: "get", Summary: "for tests", Example: "get", Run: nothing})
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ applies, stuck, want bool }{{false, false, true}, {true, false, false}, {true, true, true}} {
		synctest.Test(t, func(t *testing.T) {
			looked, ended := false, make(chan struct{})
			a := &agent{
				stream: &sentText{}, exec: &command.Executor{Table: table}, sending: make(chan struct{}, 1), stackDumps: map[string]int{},
				waitLines:   func() []string { looked = true; return nil },
				onlyIfStuck: func(uint64) bool { return tt.applies },
			}
			a.canceller(&testcoordv1.Run{Line: "get"}, func() {}, ended)()
			if !tt.stuck {
				close(ended)
			}
			<-time.After(stuckAfter)
			synctest.Wait()
			if looked != tt.want {
				t.Errorf("%+v: got a look at the stacks: %t", tt, looked)
			}
		})
	}
}
