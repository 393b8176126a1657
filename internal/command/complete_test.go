package command

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
)

func TestCompletionUsesEarlierParameters(t *testing.T) {
	t.Parallel()
	table, err := New(app.Spec{
		Name: "paint", Summary: "paint", Example: "paint wall red",
		Params: []app.Param{
			{Name: "what", Kind: app.Word},
			{Name: "colour", Kind: app.Word, CompleteAfter: func(before []string) []app.Suggestion {
				return []app.Suggestion{{Text: "like-" + before[0]}}
			}},
		},
		Flags: []app.Flag{{Name: "coats", Kind: app.Int, Summary: "how often"}},
		Run:   func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"paint wall li", "paint --coats 2 wall li"} {
		offers, _ := table.Complete(line, len(line), Live{})
		if d := cmp.Diff([]app.Suggestion{{Text: "like-wall"}}, offers); d != "" {
			t.Errorf("%s: wrong offers (-want +got):\n%s", line, d)
		}
	}
}

// TestCompletersThatMisbehave checks that completion still works if a completer hangs or panics.
func TestCompletersThatMisbehave(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		blocked := make(chan struct{})
		defer close(blocked)
		table, err := New(app.Spec{
			Name: "paint", Summary: "paint", Example: "paint wall",
			Params: []app.Param{{Name: "what", Kind: app.Word, Complete: func() []app.Suggestion { <-blocked; return nil }}},
			Flags: []app.Flag{
				{Name: "coats", Kind: app.Enum, Values: []string{"one", "two"}, Summary: "how many", Complete: func() []app.Suggestion { panic("trapped") }},
			},
			Run: func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if offers, _ := table.Complete("paint ", 6, Live{}); len(offers) != 1 || time.Since(start) != completerTimeout {
			t.Errorf("with a completer that hangs: got %v after %v, want only --coats after %v", offers, time.Since(start), completerTimeout)
		}
		start = time.Now()
		if offers, _ := table.Complete("paint ", 6, Live{}); len(offers) != 1 || time.Since(start) != 0 {
			t.Errorf("the completer that hangs was called again: got %v after %v, want only --coats at once", offers, time.Since(start))
		}
		if offers, _ := table.Complete("paint --coats ", 14, Live{}); len(offers) != 2 {
			t.Errorf("with a completer that panics: got %v, want one and two", offers)
		}
	})
}
