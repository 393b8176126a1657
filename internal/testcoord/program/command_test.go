package program

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"unicode/utf8"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestArgumentsOfClients(t *testing.T) {
	t.Parallel()
	m := &machine{run: func(_ *process, c crew.Command) string {
		_, _ = fmt.Fprintf(c.Stdout, "%s %q %s", c.File, c.Args, c.Env)
		return ""
	}}
	for _, tt := range []struct{ params, action, typed, want string }{
		{"key value", "cli put", `a "b c"`, `cli ["put" "a" "b c"] [ME=bob]`},
		{"key value", "cli --value={:value} put", "a b", `cli ["--value=b" "put" "a"] [ME=bob]`},
		{"", "cli {I} {DIR} {HOST}:{PORT} {PEERS}", "x y", `cli ["2" "/dir" "10.0.0.1:80" "10.0.0.1:80,10.0.0.1:80" "x" "y"] [ME=bob]`},
	} {
		if got, o := execute(t.Context(), m, tt.params, tt.action, tt.typed); got != tt.want || o.Err != nil {
			t.Errorf("%s: got %s and error %v, want %s", tt.action, got, o.Err, tt.want)
		}
	}
}

func TestOutputIsCleanedAndCut(t *testing.T) {
	t.Parallel()
	for _, status := range []string{"", "exit status 1"} {
		m := &machine{run: func(_ *process, c crew.Command) string {
			for range 3000 {
				_, _ = io.WriteString(io.MultiWriter(c.Stdout, c.Stderr), strings.Repeat("Schl\xfcssel ", 100))
			}
			_, _ = io.WriteString(c.Stderr, "the disk is full\n")
			return status
		}}
		got, o := execute(t.Context(), m, "", "cli", "")
		most, end := 2<<20, "more bytes are left out"
		if status != "" {
			got, most, end = fmt.Sprint(o.Err), 16<<10, "the disk is full"
		}
		if !utf8.ValidString(got) || len(got) > most || !strings.HasSuffix(got, end) {
			t.Errorf("status %q: got %d bytes that end with %q", status, len(got), got[max(0, len(got)-50):])
		}
		if want := status == ""; o.Cut != want {
			t.Errorf("status %q: Cut is %t, want %t", status, o.Cut, want)
		}
	}
}

func TestClientsThatDoNotRun(t *testing.T) {
	t.Parallel()
	m := &machine{run: func(_ *process, c crew.Command) string { return "exit status " + c.Args[0] }}
	for action, want := range map[string]bool{"missing": true, "sh 127": true, "sh 126": true, "sh 1": false} {
		if _, o := execute(t.Context(), m, "", action, ""); o.Err == nil || errors.Is(o.Err, crew.ErrNotRun) != want {
			t.Errorf("%s: got error %v, want ErrNotRun to be %t", action, o.Err, want)
		}
	}
}

func TestRequests(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); r.URL.Path {
		case "/none":
			http.Error(w, "no such note", http.StatusNotFound)
		case "/json":
			_, _ = io.WriteString(w, `{"leader": true}`)
		default:
			headers := r.Header.Get("Content-Type") + r.Header.Get("Key")
			_, _ = io.WriteString(w, strings.TrimSpace(fmt.Sprintln(r.Method, r.Host+r.RequestURI, string(body), headers)))
		}
	}))
	m := &machine{server: server.Listener.Addr().String()}
	for _, tt := range []struct{ params, action, typed, want string }{
		{"key", "GET http://{SELF}:{PORT}/n/{:key}", `"a/b c?"`, "GET bob:80/n/a%2Fb%20c%3F"},
		{"key", "GET http://h/n?key={:key}", `"a&b c"`, "GET h/n?key=a%26b+c"},
		{"key", "GET http://h/n/", "a/b", "GET h/n/a%2Fb"},
		{"key", "DELETE http://h/n?key=", "a&b", "DELETE h/n?key=a%26b"},
		{"key value", "PUT http://h/{:key} {:value}", `a "b/c d"`, "PUT h/a b/c d"},
		{"key value", "POST http://h/{:key}", "a [1]", "POST h/a [1] application/json"},
		{"room", "GET http://h/n/#{:room}", "a#b", "GET h/n/%23a%23b"},
		{"room", "GET http://h/n/#", "a", "GET h/n/%23a"},
		{"", "GET http://h/n#top", "", "GET h/n"},
		{"key", "GET http://h/ -H Key:{:key} -H Host:other", `'a "b"'`, `GET other/  a "b"`},
		{"", "PUT http://h/ [1] -H Content-Type:text/plain", "", "PUT h/ [1] text/plain"},
		{"a", `PUT http://h/ <"\"":"{:a}">`, `'","b":"\'`, `PUT h/ {"\"":"\",\"b\":\"\\"} application/json`},
		{"a b", `PUT http://h/ <"a":{:a},"b":{:b}>`, `[1] '1,"c":2'`, `PUT h/ {"a":[1],"b":"1,\"c\":2"} application/json`},
		{"a", "PUT http://h/ [{:a}]", "1,2", "PUT h/ [1,2] application/json"},
		{"a", `PUT http://h/ [{:a}] "{:a}"`, `'x"'`, `PUT h/ [x"] "x""`},
		{"", "GET http://h/json", "", `{"leader": true}`},
	} {
		if got, o := execute(t.Context(), m, tt.params, tt.action, tt.typed); got != tt.want || o.Err != nil {
			t.Errorf("%s: got %q and error %v, want %q", tt.action, got, o.Err, tt.want)
		}
	}
	for _, action := range []string{"GET http://h/ -H Key:{:a}", "PUT http://h/ <>"} {
		if _, o := execute(t.Context(), m, "a", action, `"b\nOther: c"`); !errors.Is(o.Err, crew.ErrNotRun) {
			t.Errorf("%s: got error %v, want no request", action, o.Err)
		}
	}
	if _, o := execute(t.Context(), m, "", "GET http://h/json", ""); o.JSON != `{"leader":true}` {
		t.Errorf("got the result %s, want an object", o.JSON)
	}
	if _, o := execute(t.Context(), m, "", "GET http://h/none", ""); fmt.Sprint(o.Err) != "404 Not Found: no such note" || command.NoEffect(o.Err) {
		t.Errorf("got error %v, want the status and the body", o.Err)
	} else if failed, ok := errors.AsType[*crew.StatusError](o.Err); !ok || failed.Status != http.StatusNotFound {
		t.Errorf("got error %#v, want the status as a value", o.Err)
	}
	server.Close()
	if _, o := execute(t.Context(), m, "", "PUT http://h/", ""); !command.NoEffect(o.Err) {
		t.Errorf("got error %v without a connection, want an error marked as NoEffect", o.Err)
	}
}

func TestErrorKeepsBothEndsOfAnOutput(t *testing.T) {
	t.Parallel()
	start, end := strings.Repeat("a", maxError), strings.Repeat("z", maxEnd)
	for output, want := range map[string]string{
		"short\n":             "short",
		start + "z":           start + "z",
		start + end:           start + end,
		start + "12345" + end: start + "\n… 5 more bytes are left out\n" + end,
	} {
		for _, most := range []int{maxError, maxOutput} {
			l := &limitedOutput{maxBytes: most}
			_, _ = io.WriteString(l, output)
			if got := l.shortened(); got != want {
				t.Errorf("%d bytes of output: got %d bytes, want %d", len(output), len(got), len(want))
			}
		}
	}
}
