package expect

import (
	"reflect"
	"sync/atomic"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/valuetext"
)

func TestPeersCannotAgreeOnContentThatIsNotShown(t *testing.T) {
	t.Parallel()
	for want, value := range map[Fit]any{Compared: struct{ n int }{1}, Unfit: new(atomic.Int64)} {
		text, err := valuetext.Format(reflect.ValueOf(value))
		if got := (Path{}).sample(record.Reply{Result: text}, nil); err != nil || got.Fit != want {
			t.Errorf("%s: got %+v, %v, want the fit %v", text, got, err, want)
		}
	}
}

func TestRulesGetBytesWithoutEscapes(t *testing.T) {
	t.Parallel()
	reply := record.Reply{Result: `["bytes(1234)","bytes(blue\n)","bytes(hex:ff)","bytes(hex:0122)","bytes(",")"]`}
	want := `["1234","blue\n","ff","\u0001\"","bytes(",")"]`
	for _, got := range []string{wholeAnswer(reply), AppRule("r", app.Rule{}).Look(nil, reply).State} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
