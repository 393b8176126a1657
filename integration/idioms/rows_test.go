package idioms

import "fmt"

// A row is a suite for the program in probe/, and its result with real processes.
type row struct {
	name   string
	header string // default "peers a"
	steps  string // separated by semicolons; they follow "all init"
	fails  string // a regular expression for the failure; empty if the suite passes
}

const (
	two    = "peers a b"
	joined = "expect all within 30s members alive = 2; "
	kill   = "; lab kill a process; lab restart a; a init; "
	// trigger gives the commands "later-…" ten chances to cause their effect.
	trigger = "a p write trigger now; lab sleep 100ms; "
)

var idioms = []row{
	{name: "semaphore", header: two, steps: "all p semaphore"},
	{name: "quit-channel", steps: "a p quit-channel"},
	{name: "context", steps: "a p context"},
	{name: "wait-group", steps: "a p wait-group"},
	{name: "sleep-with-mutex", header: two, steps: "all p mutex"},
	{name: "init-worker", steps: writesInBothLives("init-worker")},
	{name: "init-ticker", steps: "a p init-ticker" + kill + "a p init-ticker"},
	{name: "pointer-keys", header: two, steps: "all p map-order" + kill + "a p map-order"},

	{name: "eval", header: two, steps: `all eval c := make(chan string);t := after("1ms", func() { c <- $SELF + " #$x" }); ` +
		`all eval n.Write("data", <-c); b p read data; expect b output = 'b #$x'; expect all agree on eval len(n.Read("data"))`},
	{name: "eval-recursion", steps: "! a eval f := func() { f() };f(); a eval x := 1" + kill + "a eval x", fails: `^a eval x: undefined: x`},

	{name: "signal", steps: "a p signal"},
	{name: "idle-listener", steps: "a p listen"},
	{name: "subprocess-input", steps: "a p upper hello; expect a output = HELLO"},
	{name: "subprocess-output", steps: "a p zeros 1000000; expect a output = 1000000"},
	{name: "file-beside-binary", steps: "a p asset; expect a output = hello"},
	{name: "log-fatal", header: two, steps: "b p fatal", fails: `(?s)\bb died: exit status 1.*out of luck`},

	{name: "deadline", steps: "a p deadline"},
	{name: "gosched", steps: "a p gosched"},
	{name: "poll-context", steps: "a p poll-context"},
	{name: "select-closed", steps: "a p select-closed"},
	{name: "ping-pong", steps: "a p ping-pong"},
	{name: "timestamps", steps: "a p timestamps"},
	{name: "frozen-timers", steps: "a p tick; lab freeze a; lab sleep 300ms; lab thaw a; " + await("longest-gap >= 100ms")},
	{name: "wall-lease", header: two, steps: lease("wall"), fails: `^b p check-lease: .*the lease has expired`},
	{name: "monotonic-lease", header: two, steps: lease("monotonic")},
	{name: "certificate", header: "peers a; date $TODAY", steps: "a p verify $VALID"},
	{name: "expired-certificate", header: "peers a; date $TODAY", steps: "a p verify $EXPIRED", fails: `x509: .* is after`},

	{name: "stop-flushes", steps: "a p write data old; a p buffer new; lab restart a; a init; " + await("read data = new")},
	{name: "kill-loses-buffer", steps: "a p write data old; a p buffer new" + kill + await("read data = old")},
	{name: "kill-ends-files", steps: onlyNewLifeWrites("inside")},
	{name: "kill-ends-files-outside", steps: onlyNewLifeWrites("'$OUTSIDE'")},
	{name: "kill-ends-events", steps: onlyNewLifeIsSeen("later-event", "a")},
	{name: "kill-ends-output", steps: onlyNewLifeIsSeen("later-output", "a")},
	{name: "kill-ends-packets", header: two, steps: joined + "b p watch-packets; " + onlyNewLifeIsSeen("later-packet b", "b")},
	{name: "kill-ends-worker", steps: "a p serve old; a p ask" + kill + "a p serve new; repeat 3; a p ask; expect a output = new; end"},
	{name: "exit-frees-file-lock", steps: "a p flock; lab restart a; a init; a p flock"},
	{name: "kill-frees-file-lock", steps: "a p flock; ! a p flock" + kill + "a p flock"},
	{name: "kill-frees-mutex", steps: "a p hold-mutex 1s" + kill + "a p mutex"},
	{name: "kill-frees-mutex-held-long", steps: "a p hold-mutex 1h" + kill + "a p mutex"},
	{name: "lazy-worker-under-once", steps: writesInBothLives("once-worker")},
	{name: "lazy-worker-under-mutex", steps: writesInBothLives("mutex-worker")},
}

var libraries = []row{
	{name: "lib-bbolt", steps: "a p bbolt x" + kill + "a p bbolt y; expect a output = xy"},
	{name: "lib-goleveldb", steps: "a p goleveldb x" + kill + "a p goleveldb y; expect a output = xy"},
	{name: "lib-cron", steps: "a p write data none; " + writesInBothLives("cron")},
	{name: "lib-lru", steps: echoesInBothLives("lru")},
	{name: "lib-bigcache", steps: echoesInBothLives("bigcache")},
	{name: "lib-zap", steps: "a p zap old 1h" + kill + "a p zap new 10ms; " + await(`read data ~ /^[^}]*new/`)},
	{name: "lib-klog", steps: "a p klog first" + kill + "a p klog second; " + await("read data ~ /(?s)first.*second/")},
	{name: "lib-lumberjack", steps: "a p lumberjack old; " + await("logs ~ /^[^,]+gz,app.log,/") +
		"; lab sleep 2ms" + // backups are named after their millisecond
		kill + "a p lumberjack new; " + await("logs ~ /^[^,]+gz,[^,]+gz,app.log,/")},
	{name: "lib-websocket", steps: echoesInBothLives("websocket")},
	{name: "lib-yamux", header: two, steps: joined + "b p yamux-server; " + echoesInBothLives("yamux b")},
}

func await(answer string) string { return "expect a within 30s answer p " + answer }

func writesInBothLives(command string) string {
	return fmt.Sprintf("a p %s old; %s"+kill+"a p %[1]s new; %[3]s", command, await("read data = old"), await("read data = new"))
}

func echoesInBothLives(command string) string {
	return fmt.Sprintf("a p %s old; expect a output = old"+kill+"a p %[1]s new; expect a output = new", command)
}

// The new life repeats the command, which proves that the suite would see the effect.
func onlyNewLifeWrites(dir string) string {
	steps := "a p later-files %[1]s old" + kill + trigger + `a p files %[1]s; expect a output = "open()"; ` +
		"a p later-files %[1]s new; " + await(`files %[1]s = "name(new)open(new)root(new)"`)
	return fmt.Sprintf(steps, dir)
}

func onlyNewLifeIsSeen(command, observer string) string {
	return fmt.Sprintf("a p %[1]s old"+kill+trigger+"a p %[1]s new; "+
		"expect %[2]s within 30s event seen by=new; expect %[2]s event seen by=old x 0", command, observer)
}

// lease fails if b takes a lease for expired while a relies on it.
func lease(clock string) string {
	return "all p lease " + clock + "; lab clock b +1h; a p check-lease; b p check-lease; lab sleep 2s; ! all p check-lease"
}
