package eval_test

import (
	"container/list"
	"context"
	"fmt"
	"os"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/app/eval"
)

func ExampleCommand() {
	start := func(context.Context, app.Peer) (*list.List, error) { return list.New(), nil }
	newApp := app.New("queue", start, eval.Command(func(l *list.List) map[string]any {
		return map[string]any{"queue": l, "strings.Fields": strings.Fields}
	}))

	// A program calls peerlab.Main(newApp). This is what its peers do with two typed lines.
	ctx, queue := context.Background(), newApp()
	if err := queue.Start(ctx, nil); err != nil {
		fmt.Println(err)
	}
	for _, code := range []string{
		`for _, word := range strings.Fields("a b c") { queue.PushBack(word) }`,
		`print(queue.Len(), queue.Front().Next().Value)`,
	} {
		args := app.NewArgs(map[string][]string{"code": {code}}, map[string]bool{"code": true})
		if _, err := queue.Commands()[0].Run(ctx, &app.Env{Out: os.Stdout}, args); err != nil {
			fmt.Println(err)
		}
	}
	// Output: 3 b
}
