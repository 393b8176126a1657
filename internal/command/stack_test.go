package command

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// stackOf returns the trace of a goroutine. Each call is "FUNCTION FILE:LINE".
func stackOf(state string, calls ...string) string {
	text := "goroutine 7 [" + state + "]:\n"
	for _, call := range calls {
		function, place, _ := strings.Cut(call, " ")
		text += function + "({0xc000, 0x1})\n\t" + place + " +0x1d\n"
	}
	return text + "created by main.(*App).Start in goroutine 1\n\t/my/app.go:1 +0x2\n"
}

func TestPanicLines(t *testing.T) {
	t.Parallel()
	got := PanicLines(stackOf("running", ownModule+"/internal/command.start.func1.1 /p/execute.go:1", "panic /go/panic.go:2",
		"github.com/a/lib.Put /mod/lib@v1.0.0/put.go:3", "example.com/my/store.(*S).Put /my/store/s.go:4",
		"sync.(*Once).Do /go/once.go:5", "main.say /my/app.go:6", ownModule+"/internal/command.run.func1 /p/execute.go:7"))
	want := []string{"/my/store/s.go:4  store.(*S).Put", "/go/once.go:5  sync.(*Once).Do", "/my/app.go:6  main.say"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestWaitLines(t *testing.T) {
	t.Parallel()
	loop := stackOf("chan receive, 2 minutes", "main.loop /my/app.go:9")
	got := WaitLines(strings.Join([]string{
		stackOf("select", ownModule+".Main /p/peerlab.go:1", "main.main /my/main.go:2"), loop,
		strings.Replace(loop, ", 2 minutes]:", "] {job: sync}:", 1), // Go 1.27 shows labels
		stackOf("select (durable), synctest bubble 3", "main.other /my/app.go:3"),
		stackOf("IO wait", "net/http.(*conn).serve /go/server.go:4"),
		stackOf("sync.Mutex.Lock", "sync.(*Mutex).Lock /go/mutex.go:5", "main.say /my/app.go:6",
			ownModule+"/internal/command.start[...].func1 /p/execute.go:7"),
		"goroutine 9 [cut off",
	}, "\n"))
	want := []string{
		"1 command [sync.Mutex.Lock] at", "  /my/app.go:6  main.say", "2 goroutines [chan receive] at", "  /my/app.go:9  main.loop",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
