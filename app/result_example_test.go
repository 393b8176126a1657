package app_test

import (
	"context"
	"errors"
	"fmt"

	"peerlab.example/peerlab/app"
)

var errNoLeader = errors.New("there is no leader")

// A write is rejected before it is sent anywhere, so it certainly changed nothing.
func ExampleNoEffect() {
	set := app.Spec{
		Name: "kv set", Summary: "set a key",
		Run: func(context.Context, *app.Env, app.Args) (any, error) {
			return nil, app.NoEffect(errNoLeader)
		},
	}
	_, err := set.Run(context.Background(), nil, app.Args{})
	fmt.Println(err, errors.Is(err, errNoLeader))
	// Output: there is no leader true
}
