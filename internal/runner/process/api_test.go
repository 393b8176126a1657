//go:build unix

package process

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestCommandsUseATokenAsText checks that a value from a server arrives unchanged in each part of a command.
func TestCommandsUseATokenAsText(t *testing.T) {
	t.Parallel()
	const token = `a/b&c="d" $HOST $(echo e)\=`
	mux := http.NewServeMux()
	mux.HandleFunc("/login", func(w http.ResponseWriter, _ *http.Request) {
		if err := json.NewEncoder(w).Encode(map[string]string{"token": token, "lines": "a\nX-Admin: 1"}); err != nil {
			t.Error(err)
		}
	})
	mux.HandleFunc("/orders/{token}", func(w http.ResponseWriter, r *http.Request) {
		var body map[string]string
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil || body["n"] != "5" || body["data"] != "aGk=" {
			t.Errorf("got the body %q and error %v", body, err)
		}
		for i, got := range []string{r.PathValue("token"), r.URL.Query().Get("t"), r.Header.Get("X-Token"), body["t"]} {
			if got != token {
				t.Errorf("part %d: got %q, want %q", i, got, token)
			}
		}
		_, _ = w.Write([]byte("done"))
	})
	api := httptest.NewServer(mux)
	defer api.Close()
	r, err := (&bench{t: t}).run(t.Context(), `edition 2
peers api
program sleep 600
command login = POST `+api.URL+`/login
command order n = POST `+api.URL+`/orders/$token?t=$token {"data":"aGk=", "n": "$n", "t": "$token"} -H "X-Token: $token"
command show = sh -c 'printf %s "$1"' sh $token
token = retry api login json token
api order 5
expect api answer order 5 = done
expect api answer show = $token
token = api login json lines
api order 5
`, ignore)
	if err != nil {
		t.Fatal(err)
	}
	if last := r.Steps[len(r.Steps)-1]; r.Count().Failed != 1 || !strings.Contains(last.Err, "cannot have a line end") {
		t.Errorf("got the failures %+v, want only the header with two lines", r.Failures())
	}
}
