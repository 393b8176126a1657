package membership

import (
	"context"
	"fmt"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

// BenchmarkKey measures the work for each key that a user types at the prompt, with 1,000 members:
// the suggestions, and the counts in the prompt. It must take less than a millisecond, even when
// the view has just changed.
func BenchmarkKey(b *testing.B) {
	self := app.Member{ID: "0123456789abcdef", Name: "alice", Addr: "10.0.0.1:1"}
	v := newView(self, lanTuning)
	var node string
	for i := range 1000 {
		m := app.Member{
			ID: fmt.Sprintf("%016d", i), Name: fmt.Sprintf("peer-%04d", i), Addr: fmt.Sprintf("10.0.1.1:%d", i+1), RPCAddr: "10.0.1.1:9",
			Apps: []string{"chat"}, State: app.Alive, JoinedAt: time.Unix(int64(i*7919%1000), 0),
		}
		node = nodeName(m.Name, m.ID)
		v.applyAnnouncement(node, m, "")
	}
	table, err := command.New(app.Spec{
		Name: "member info", Summary: "tell about a member", Example: "member info alice",
		Params: []app.Param{{Name: "name", Kind: app.MemberName}},
		Run:    func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil },
	})
	if err != nil {
		b.Fatal(err)
	}
	live := command.Live{Members: func() []app.Member { return v.members() }}
	for _, line := range []string{"member info ", "member info peer-09"} {
		for name, change := range map[string]func(){
			"still": func() {},
			"changed": func() {
				v.update(func() { v.probeAcked(node, time.Millisecond) })
			},
			"joined": func() {
				v.update(func() {
					v.applyDrop(node)
					v.applyAnnouncement(node, app.Member{ID: "1", Name: "peer-1000", State: app.Alive}, "")
				})
			},
		} {
			b.Run(name+"/"+line, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					change()
					offers, _ := table.Complete(line, len(line), live)
					alive := v.count(func(m app.Member) bool { return m.State == app.Alive })
					if suspect := v.count(func(m app.Member) bool { return m.State == app.Suspect }); len(offers) < 90 || alive != 1001 || suspect != 0 {
						b.Fatalf("%d offers, %d alive", len(offers), alive)
					}
				}
			})
		}
	}
}
