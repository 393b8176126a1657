package command

import (
	"context"
	"fmt"
	"testing"

	"peerlab.example/peerlab/app"
)

func TestSharedKeepsFunctionsAndDefaults(t *testing.T) {
	t.Parallel()
	var shared Shared
	for peer, colour := range []string{"red", "red", "blue"} {
		table, err := shared.New(app.Spec{
			Name: "paint", Summary: "paint", Example: "paint",
			Flags: []app.Flag{{Name: "colour", Kind: app.Word, Default: colour, Summary: "the colour"}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				return fmt.Sprint(peer, args.String("colour")), nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		call, err := table.Parse("paint")
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := call.Spec.Run(t.Context(), nil, call.Args); got != fmt.Sprint(peer, colour) {
			t.Errorf("got %v, want peer %d and %s", got, peer, colour)
		}
	}
}
