package expect

import (
	"reflect"
	"sync/atomic"
	"testing"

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
