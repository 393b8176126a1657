package app_test

import (
	"context"
	"fmt"

	"peerlab.example/peerlab/app"
)

func ExampleRemote() {
	var peer app.Peer = alone{} // in an application, start receives the peer
	double := app.Remote(peer, "double", func(_ context.Context, _ app.Member, n int) (int, error) {
		return 2 * n, nil
	})
	fmt.Println(double(context.Background(), app.Member{Name: "bob"}, 21))
	// Output: 42 <nil>
}

// alone is a fake peer that answers all its calls itself.
type alone struct{ app.Peer }

type jsonCall = func(context.Context, app.Member, []byte) ([]byte, error)

func (alone) Remote(_ string, handler jsonCall) jsonCall { return handler }
