package sim

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/record"
)

// Diff describes the first difference between two runs. It returns "" if they are equal.
func Diff(a, b *record.Run) string {
	for _, file := range slices.Sorted(maps.Keys(a.RealFiles)) {
		if sum, read := b.RealFiles[file]; read && sum != a.RealFiles[file] {
			return file + " has changed on this computer between them"
		}
	}
	for i := range min(len(a.Events), len(b.Events)) {
		x, y := a.Events[i], b.Events[i]
		if x.At != y.At || x.Life != y.Life || !proto.Equal(x.Event, y.Event) {
			return fmt.Sprintf("event %d is %s in the first run and %s in the second", i+1, x, y)
		}
	}
	if m, n := len(a.Events), len(b.Events); m != n {
		return fmt.Sprintf("%d events in the first run and %d in the second", m, n)
	}
	for i := range min(len(a.Steps), len(b.Steps)) {
		if x, y := a.Steps[i], b.Steps[i]; !reflect.DeepEqual(x, y) {
			return fmt.Sprintf("line %d is %+v in the first run and %+v in the second", x.Line, x, y)
		}
	}
	x, errX := json.Marshal(a) // without the events
	y, errY := json.Marshal(b)
	if errX != nil || errY != nil || !bytes.Equal(x, y) {
		return "their results differ"
	}
	return ""
}
