package app_test

import (
	"encoding/json"
	"fmt"

	"peerlab.example/peerlab/app"
)

func ExampleNewRule() {
	type state struct{ Next string }
	rule := app.NewRule("ring state", func(peers map[string]state) error {
		for name, s := range peers {
			if _, live := peers[s.Next]; !live {
				return fmt.Errorf("%s points to %s, which is down", name, s.Next)
			}
		}
		return nil
	})

	// The coordinator does this for "invariant all satisfy NAME".
	fmt.Println(rule.Check(map[string]json.RawMessage{"alice": []byte(`{"next":"bob"}`), "bob": []byte(`{"next":"carol"}`)}))
	// Output: bob points to carol, which is down
}
