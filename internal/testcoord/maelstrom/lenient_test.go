package maelstrom

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// TestLenient checks answers that only a lenient wire accepts, and that it says so.
func TestLenient(t *testing.T) {
	t.Parallel()
	const right, from = `"body": {"type": "a_ok", "in_reply_to": 1}`, `"src": "n0", "dest": "c0", `
	for fields, want := range map[string]string{
		`"dest": "c0", ` + right:                                            "<nil>",
		`"src": null, "dest": "c0", ` + right:                               "<nil>",
		`"src": "me", "dest": "c0", ` + right:                               "<nil>",
		`"Src": "n0", "DEST": "c0", ` + right:                               "<nil>",
		from + `"id": null, ` + right:                                       "<nil>",
		from + `"time": 5, ` + right:                                        "<nil>",
		from + `"body": {"type": "a_ok", "In_Reply_To": 1}`:                 "<nil>",
		from + `"body": {"type": "a_ok", "in_reply_to": 1, "msg_id": null}`: "<nil>",
		from + `"body": {"Type": "error", "in_reply_to": 1, "Code": 11}`:    "error 11: ",
	} {
		for _, lenient := range []bool{true, false} {
			inLab(t, "n0", func(t *testing.T, l *lab) {
				ctx, stop := context.WithTimeout(t.Context(), time.Second)
				defer stop()
				l.Lenient = lenient
				c := l.Client()
				_, _ = io.WriteString(l.out["n0"], "{"+fields+"}\n")
				_, err := c.Call(ctx, "n0", Body{"type": "a"})
				noted := strings.Contains(fmt.Sprint(l.notes), "would not pass with Maelstrom")
				if accepted := fmt.Sprint(err) == want; accepted != lenient || noted != lenient {
					t.Errorf("%s, lenient %t: got error %v and the notes %q", fields, lenient, err, l.notes)
				}
			})
		}
	}
}

func TestCreateInLastWriteWins(t *testing.T) {
	t.Parallel()
	const create = `{"type": "cas", "key": 2, "from": 0, "to": 1, "create_if_not_exists": true}`
	for lenient, want := range map[bool]string{true: "[cas_ok from lww-kv]", false: "[error from lww-kv]"} {
		inLab(t, "n0", func(t *testing.T, l *lab) {
			l.Lenient = lenient
			_, _ = fmt.Fprintf(l.out["n0"], `{"src": "n0", "dest": "lww-kv", "body": %s}`+"\n", create)
			if got := fmt.Sprint(l.received("n0")); got != want {
				t.Errorf("lenient %t: got %s, want %s", lenient, got, want)
			}
		})
	}
}
