//go:build unix

package process

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// serveToken is a server that passes a token to the next peer as fast as it can. It keeps the token
// just long enough that questions often find it. After /claim, it says that it has the token for good.
func serveToken(addr, peers string) error {
	all := strings.Split(peers, ",")
	next := "http://" + all[(slices.Index(all, addr)+1)%len(all)] + "/token"
	var holds, claims atomic.Bool
	tokens := make(chan struct{}, 1)
	go func() {
		for range tokens {
			holds.Store(true)
			time.Sleep(100 * time.Microsecond) //nolint:forbidigo // what the program does, not a wait of the test
			holds.Store(false)
			if answer, err := http.Post(next, "", nil); err == nil { //nolint:noctx // a peer of the test
				_ = answer.Body.Close()
			}
		}
	}()
	mux := http.NewServeMux()
	mux.HandleFunc("POST /token", func(http.ResponseWriter, *http.Request) { tokens <- struct{}{} })
	mux.HandleFunc("POST /claim", func(http.ResponseWriter, *http.Request) { claims.Store(true) })
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"holds": %v, "peers": %d}`, holds.Load() || claims.Load(), len(all))
	})
	return (&http.Server{Addr: addr, Handler: mux, ReadHeaderTimeout: time.Minute}).ListenAndServe()
}

// TestRulesAtServers checks that a token that flies between processes raises no alarm, and that two
// holders do.
func TestRulesAtServers(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	r, err := (&bench{t: t}).run(t.Context(), `program "`+self+`" --name $SELF --listen $HOST:$PORT --peers $PEERS
env `+peerMode+` = token
ready GET http://$HOST:$PORT/status
command status = GET http://$HOST:$PORT/status
command post what = POST http://$HOST:$PORT/$what
peers alice bob
invariant at most 1 of all answer status json holds = true
alice post token
repeat 200
  expect all within 1m agree on status json peers
end
all post claim
expect 2 of all within 1m answer status json holds = true
expect at most 1 of all always 1m answer status json holds = true
`, ignore)
	if err != nil {
		t.Fatal(err)
	}
	// A violation begins when its question was asked, which may be some steps before the claim.
	nearClaim, last := r.Steps[len(r.Steps)-30], r.Steps[len(r.Steps)-1]
	if r.Count().Failed != 1 || !strings.Contains(last.Err, "s alice (since") {
		t.Errorf("got the failures %+v, want the last step to name the two holders", r.Failures())
	}
	if i := r.Invariants[0]; i.Err != "" || !i.OK && i.Start < nearClaim.Start {
		t.Errorf("got %+v, want no violation before %s", i, nearClaim.Start)
	}
}

// TestRuleWithoutItsClient checks that a run ends at once if the command of an invariant cannot run.
func TestRuleWithoutItsClient(t *testing.T) {
	t.Parallel()
	r, err := (&bench{t: t}).run(t.Context(), `program sh -c "exec sleep 600" $PORT
command role = sh -c "exit 127"
peers alice bob
invariant at most 1 of all answer role = leader
lab sleep 1h
`, ignore)
	if failed := r.Failures(); err != nil || len(failed) != 1 || failed[0].OnlyInconclusive || !strings.Contains(failed[0].Err, "was not run") {
		t.Errorf("got error %v and the failures %+v, want only that of the invariant", err, failed)
	}
}
