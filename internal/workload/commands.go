package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// The workloads that send commands.
const (
	Register = "register"
	Set      = "set"
)

// Lab is a run whose peers take commands.
type Lab interface {
	// Do runs a command at a peer, and records it.
	Do(ctx context.Context, peer, line string) crew.Outcome
	// Now returns the time of the run, and Record the run so far.
	Now() time.Duration
	Record() *record.Run
	// Changing reports whether the suite may still begin or end a fault. faulty says whether one is active.
	Changing(faulty bool) bool
	// Calm holds back faults that would go on as long as the workload does, until release is called.
	Calm(ctx context.Context) (release func())
}

// The placeholders in Commands. Each stands for a number.
const (
	Key   = "$KEY"
	Value = "$VALUE"
	Old   = "$OLD" // the value that a compare-and-set replaces
)

// Commands has a command line for each type of request: read, write, cas or add.
type Commands map[string]string

// Line returns the command for a request.
func (c Commands) Line(what string, key, old, value int) string {
	line := strings.ReplaceAll(c[what], Key, strconv.Itoa(key))
	line = strings.ReplaceAll(line, Old, strconv.Itoa(old))
	return strings.ReplaceAll(line, Value, strconv.Itoa(value))
}

// Job is a workload that sends commands.
type Job struct {
	Settings
	Commands Commands
	Peers    []string
	// Seed and Place determine the requests. Place is the number of jobs that the run has begun before.
	Seed  uint64
	Place int
}

// KeyCount returns the number of keys that the commands use.
func (j *Job) KeyCount() int {
	if j.Name == Register && strings.Contains(j.Commands["read"], Key) {
		return j.Keys
	}
	return 1
}

// valuesEach is the size of the range of values that each job of a run has for itself.
const valuesEach = 1_000_000

// RunCommands is like Run for the workloads Register and Set. It also returns an error as soon as a peer
// refuses a command as wrong.
func RunCommands(ctx context.Context, lab Lab, j Job) (*Result, error) {
	if err := j.Check(len(j.Peers)); err != nil {
		return nil, err
	}
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	chance := rand.New(rand.NewPCG(j.Seed, uint64(j.Place)+2)) //nolint:gosec // Place is not negative
	r := &commandRun{
		history: &history{Settings: j.Settings, peers: j.Peers, now: lab.Now, chance: chance, turn: time.Now()},
		lab:     lab, commands: j.Commands, keys: j.KeyCount(), abort: abort,
		first: (j.Place + 1) * valuesEach, busy: map[lane]int{}, passed: map[string]bool{},
	}
	r.load = &commandSet{commandRun: r}
	if j.Name == Register {
		r.load = &commandRegister{commandRun: r, recent: map[int][2]int{}}
	}
	r.generate(ctx)
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	found := r.load.check(ctx)
	return new(r.judge(found)), context.Cause(ctx)
}

// commandLoad is a workload that sends commands.
type commandLoad interface {
	// next returns a request, while the lock is held. roll is a random number from 0 to 99. A request that
	// writes uses value.
	next(roll, key, value int) *Operation
	// understand reads the result of a command that has passed, while the lock is held.
	understand(o *Operation)
	// check judges all operations. It may send more commands.
	check(ctx context.Context) Result
}

// commandRun is one run of a Job.
type commandRun struct {
	*history
	load     commandLoad
	lab      Lab
	commands Commands
	keys     int
	abort    context.CancelCauseFunc
	first    int // the smallest value

	running int             // guarded by mu; the number of busy clients
	busy    map[lane]int    // guarded by mu
	passed  map[string]bool // guarded by mu; the types of requests that have passed
}

// lane has the clients of a peer that read, or those that write. So reads go on while writes hang.
type lane struct {
	peer  string
	reads bool
}

// generate sends requests for the time in the settings, and waits for their answers. The time, peer, key
// and value of each request do not depend on earlier answers, so removing a fault changes few requests.
func (r *commandRun) generate(ctx context.Context) {
	limited, stop := context.WithTimeout(ctx, r.Length)
	defer stop()
	var clients sync.WaitGroup
	defer clients.Wait()
	key := 1
	for value := r.first; value < r.first+valuesEach && limited.Err() == nil; value++ {
		// Some requests go out together with the previous one, so that even quick commands overlap.
		if turn := r.nextTurn(); r.chance.IntN(4) > 0 {
			if !wait(limited, turn) {
				return
			}
			key = 1 + r.chance.IntN(r.keys)
		}
		r.mu.Lock()
		o := r.load.next(r.chance.IntN(100), key, value)
		o.Node = r.peers[r.chance.IntN(len(r.peers))]
		r.mu.Unlock()
		if release := r.takeClient(lane{o.Node, o.Type() == "read"}); release != nil {
			clients.Go(func() {
				defer release()
				r.do(ctx, o)
			})
		}
	}
}

// takeClient reserves a client. It returns nil if all clients of the lane are busy.
func (r *commandRun) takeClient(l lane) (release func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	clients, lanes := r.clients(len(r.peers)), 2*len(r.peers)
	if r.running >= clients || r.busy[l]*lanes >= clients {
		return nil
	}
	r.running++
	r.busy[l]++
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.running--
		r.busy[l]--
	}
}

// do runs the command of an operation, and adds it to the history.
func (r *commandRun) do(ctx context.Context, o *Operation) {
	ctx, stop := context.WithTimeoutCause(ctx, r.Within, fmt.Errorf("not done within %s", r.Within))
	defer stop()
	o.line = r.commands.Line(o.Type(), o.number("key"), o.number("from"), o.number("value"))
	var out crew.Outcome
	r.add(o, func() { out = r.lab.Do(ctx, o.Node, o.line) })
	o.recorded = out.Recorded
	out.Err = cmp.Or(out.Err, errorIn(o.Type(), out.Result))
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case out.Err == "":
		o.Outcome, o.result, r.passed[o.Type()] = OK, out.Result, true
		r.load.understand(o)
	case out.Wrong && !r.passed[o.Type()]:
		r.abort(fmt.Errorf("%s cannot run %q: %s", o.Node, o.line, out.Err))
	case o.Type() == "read" && !out.Wrong && saysMissing(out.Err, r.Missing):
		o.Outcome, o.result = OK, "no value ("+out.Err+")"
	case o.Type() == "read" || out.NoEffect:
		o.Outcome, o.Err = Failed, errors.New(record.Shorten(out.Err))
	default:
		o.Outcome, o.Err = Unknown, errors.New(record.Shorten(out.Err))
	}
}

// number returns a field of the request, or 0.
func (o *Operation) number(field string) int {
	n, _ := o.Request[field].(int)
	return n
}

// command returns the operation as a command of the run. Nanoseconds keep the order of operations that
// have the same virtual time.
func (o *Operation) command() record.Operation {
	r := record.Operation{
		Peer: o.Node, Line: o.line, Result: &o.result,
		Start: o.Start + time.Duration(o.from), End: o.End + time.Duration(o.to),
	}
	if o.Err != nil {
		r.Err = o.Err.Error()
	} else if o.result == "" && o.Type() != "read" {
		r.Result = new("ok")
	}
	return r
}

// own returns the numbers in a text that are in the range of the job's values.
func (r *commandRun) own(text string) (values []int) {
	for n := range numbers(text) {
		if n >= r.first && n < r.first+valuesEach {
			values = append(values, n)
		}
	}
	return values
}

// unanswered returns the result for a type of request that never succeeded. ok is false if one of each
// type did.
func (r *commandRun) unanswered(types ...string) (found Result, ok bool) {
	counts := r.count()
	for _, what := range types {
		if counts[what][OK] == 0 {
			return nothing(r.firstError(what), "no %s succeeded, so there is nothing to judge", what), true
		}
	}
	return found, false
}
