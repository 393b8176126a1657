package record

import (
	"slices"
	"testing"
	"time"
)

func TestUnleveledLines(t *testing.T) {
	t.Parallel()
	run := &Run{Peers: []string{"api"}, Lives: []Life{{Peer: "api", Ready: time.Second}}}
	events := []Event{loggedAt(0, "api", "listening")}
	for _, text := range []string{
		"[ioredis] Unhandled error event: Error: read ECONNRESET", "    at TCP.onStreamRead (node:internal:217:20)", "}",
		`10.0.0.1 - - [02/Jan/2025 15:04:05] "GET /list HTTP/1.1" 500 -`, "POST /7 200 1.2 ms - 2",
		`[GIN] 15:04:05 | 200 | 1ms | 10.0.0.1 | GET      "/list"`,
		"goroutine 7 [running]:", "main.add(0x1)", "created by main.main",
		"POST /7 failed: connection is closed", "POST /8 failed: connection is closed",
	} {
		events = append(events, loggedAt(2, "api", text))
	}
	info := loggedAt(3, "api", "INFO stored")
	info.GetLogLine().Level = "info"
	events = append(events, info, loggedAt(9, "api", "too late"))
	got := FailureLog{Unleveled: run.UnleveledLines(events, 5*time.Second)}.Lines()
	want := []string{
		"api at 2.000 s: [ioredis] Unhandled error event: Error: read ECONNRESET",
		"api at 2.000 s: POST /7 failed: connection is closed",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
