package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

func TestBarsShowTheOrder(t *testing.T) {
	t.Parallel()
	var got []string
	for _, b := range barsOf([]record.Operation{
		{Start: 1, End: 5}, {Start: 2, End: time.Hour}, {Start: 3, End: 4, Err: "failed"}, {Start: time.Hour, End: 2 * time.Hour},
	}) {
		got = append(got, fmt.Sprintf("%d+%d of %d open=%t", b.From, b.Width, b.Of, b.Open))
	}
	want := "0+4 of 7 open=false, 1+4 of 7 open=false, 2+5 of 7 open=true, 5+1 of 7 open=false"
	if text := strings.Join(got, ", "); text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
}
