package program

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

const wantCut = `the connection was cut by "truncate 10%"`

func TestCutRequestFailsWhateverHasArrived(t *testing.T) {
	t.Parallel()
	for _, arrived := range []string{"", "HTTP/1.0 20", "HTTP/1.0 200 OK\r\n\r\n1000", "HTTP/1.0 404 Not Found\r\n\r\n"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if c, _, err := http.NewResponseController(w).Hijack(); err == nil {
				_, _ = io.WriteString(c, arrived)
				_ = c.Close()
			}
		}))
		m := &machine{server: server.Listener.Addr().String(), cutBy: "truncate 10%"}
		_, o := execute(t.Context(), m, "", "GET http://h/", "")
		if server.Close(); fmt.Sprint(o.Err) != wantCut || command.NoEffect(o.Err) {
			t.Errorf("after %q: got error %v, want %s with an unknown effect", arrived, o.Err, wantCut)
		}
	}
}

func TestCutProgramFailsOnlyInAWorkload(t *testing.T) {
	t.Parallel()
	for _, status := range []string{"", "exit status 1"} {
		synctest.Test(t, func(t *testing.T) {
			m := serverWith(0, func(_ *process, c crew.Command, _ int64) string {
				_, _ = io.WriteString(c.Stdout, "key not found")
				return status
			})
			m.cutBy = "truncate 10%"
			c, err := startServer(t.Context(), withClient("cli"), m)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			passes := status == ""
			if a := c.Try(t.Context(), "alice", "do"); a.Err != wantCut || a.Result != nil || a.NoEffect || a.PassedButCut != passes {
				t.Errorf("status %q in a workload: got %+v, want only the error %s", status, a, wantCut)
			}
			if _, err := c.Send(t.Context(), []string{"alice"}, []string{"do"}).Wait(crew.MustPass); (err == nil) != passes {
				t.Errorf("status %q in a step: got error %v", status, err)
			}
			if o := c.Do(t.Context(), "alice", "do"); o.Passed() != passes {
				t.Errorf("status %q in a repeated init: got %+v", status, o)
			}
		})
	}
}
