package fast

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestMembersAfterMoves lets two members swap their addresses, before the third has noticed that they were gone.
func TestMembersAfterMoves(t *testing.T) {
	t.Parallel()
	const text = `peers alice bob carol
profile lan
all init
expect all within 1m members alive = 3
lab kill alice,bob
lab move alice to bob
lab move bob to alice
alice,bob init
expect carol within 1m event joined peer=alice addr=10.0.0.2:7946
expect carol within 1m event joined peer=bob addr=10.0.0.1:7946
expect all within 1m members alive = 3
carol tell alice hello
expect alice event message text=hello
lab partition alice | *
expect carol within 1m members exclude alice
expect carol members include bob
lab heal
lab move carol
carol init
expect all within 1m event joined peer=carol addr=10.0.4.3:7946
expect carol metric net_received_packets_total > 0
`
	spec, book := specOfText(t, "x.lab", text, nil), record.New(record.Run{})
	runInBubble(t, func() {
		if _, err := runSpec(spec, apps(), book.Write); err != nil {
			t.Error(err)
		}
	})
	if got := book.Run().Failures(); len(got) > 0 {
		t.Errorf("got the failures %+v", got)
	}
}
