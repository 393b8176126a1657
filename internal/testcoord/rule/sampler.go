package rule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

const (
	// samplePause is the usual pause between two rounds. A relevant event (see isNews) starts the
	// next round early: newsBurst times in a row at once, and then at most once per newsPause.
	samplePause = 100 * time.Millisecond
	newsPause   = 20 * time.Millisecond
	newsBurst   = 10
	// questionTimeout is how long a peer has to answer before the question is cancelled and sent
	// again.
	questionTimeout = 5 * time.Second
	// maxWatchAge is how long a peer that watches its own state is not polled. Only polling notices
	// a hang.
	maxWatchAge = 3 * time.Second
	// watchPause delays the next watch after one has ended without a relevant change. In that case
	// the result changes all the time, or the peer does not support watches.
	watchPause = time.Second

	forever = time.Duration(1<<63 - 1)
)

// sampler polls the peers of a rule in rounds.
//
// Each peer has at most one question in flight. A slow peer does not delay the others: its answer
// is used in a later round. If the rule must stay true, peers with peerlab inside are told to watch
// their own state and report changes, so they are rarely polled.
//
// Only the goroutine that calls run changes the sampler. Other goroutines send it their results
// through channels.
type sampler struct {
	evaluator *Evaluator
	rule      *Rule
	peers     map[string]*peerState
	random    *rand.Rand
	subject   string // the name under which the answers are recorded

	rounds int
	// answered is set once enough peers have answered to evaluate the rule.
	answered bool
	limiter  burstLimiter
	wake     <-chan struct{} // asks for a round at once; may be nil
	// deadline is the end of the rule's period. States that begin later are ignored.
	deadline time.Duration
	// over is set once the sampler has noticed that the period has ended, which may be well after
	// deadline. end is that time, and lastRound is the last round before it.
	over      bool
	end       time.Duration
	lastRound int
	// mayBackOff is set if the sampler may slow down (see pollBackoff), and backedOff once it has
	// done so.
	mayBackOff, backedOff bool

	answers chan sampleAnswer
	changes chan expect.Sample // the samples with which watching peers report a change
	news    <-chan record.Event
	asking  sync.WaitGroup
}

type sampleAnswer struct {
	expect.Sample
	at time.Duration
}

func (ev *Evaluator) newSampler(r *Rule) *sampler {
	s := &sampler{
		evaluator: ev, rule: r, peers: map[string]*peerState{}, random: rand.New(rand.NewPCG(ev.seed, 0)), deadline: forever,
		subject: r.subject(), limiter: burstLimiter{pause: newsPause},
		answers: make(chan sampleAnswer, len(r.Peers)), changes: make(chan expect.Sample, len(r.Peers)),
	}
	for i, name := range r.Peers {
		s.peers[name] = &peerState{index: i, latest: ev.sampleWithoutAnswer(name)}
	}
	return s
}

func (s *sampler) now() time.Duration { return s.evaluator.peers.Now() }

// run calls keepGoing after every round, until it returns false or ctx ends. When over is closed,
// the next round asks all peers. run returns an error if the peers cannot run the command of the
// rule.
func (s *sampler) run(ctx context.Context, over <-chan struct{}, keepGoing func() bool) error {
	// Some rules send no command (the question), and use only what the coordinator already knows.
	// Their rounds cost nothing, so any event but a traced message may start one.
	free := s.rule.probe().Question == ""
	news, stop := s.evaluator.peers.Listen(func(e record.Event) bool {
		return free && event.TracedVia(e.Event) == "" || isNews(e)
	})
	defer stop()
	s.news = news
	ctx, cancel := context.WithCancel(ctx)
	defer s.asking.Wait()
	defer cancel()
	defer func() {
		for _, name := range s.rule.Peers {
			s.endInterval(s.peers[name], s.now())
		}
	}()
	for ; ; s.pause(ctx, over) {
		if isClosed(over) {
			over = nil // handle it only once
			s.over, s.end, s.lastRound = true, s.now(), s.rounds
			s.forceAsking()
		}
		s.round(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err := s.errIfNoneCanRun(); err != nil || !keepGoing() {
			return err
		}
	}
}

// await calls keepGoing after every round, for a rule that must become true. It polls as often as
// an expectation does, and backs off while nothing happens.
func (s *sampler) await(ctx context.Context, keepGoing func() bool) error {
	s.mayBackOff = true
	if s.rule.probe().Question != "" {
		s.limiter.pause = samplePause
	}
	return s.run(ctx, nil, func() bool { return s.hasStaleAnswer() || keepGoing() })
}

// hasStaleAnswer reports whether a slow peer's latest answer dates from before a backoff pause. It
// is then too old to be combined with the other answers.
func (s *sampler) hasStaleAnswer() bool {
	return s.backedOff && slices.ContainsFunc(s.rule.Peers, func(name string) bool {
		p := s.peers[name]
		return p.inFlight() && hasAnswered(p.latest) && s.now()-p.heardAt > p.latency+samplePause
	})
}

// forceAsking makes the next round ask the peers that watch their state, too.
func (s *sampler) forceAsking() {
	for _, p := range s.peers {
		p.questionDueAt = 0
	}
}

// samples returns the latest sample of each peer.
func (s *sampler) samples() []expect.Sample {
	return phrase.Each(s.rule.Peers, func(name string) expect.Sample { return s.peers[name].latest })
}

// heardSinceOver reports whether each peer has answered a question since the time was over, unless
// it is absent or silent.
func (s *sampler) heardSinceOver() bool {
	return !slices.ContainsFunc(s.rule.Peers, func(name string) bool {
		p := s.peers[name]
		return p.heardInRound <= s.lastRound && p.latest.Presence != expect.Absent && p.latest.Presence != expect.Silent
	})
}

// round asks the peers that have no open question, and waits for those that usually answer quickly.
func (s *sampler) round(ctx context.Context) {
	s.collect()
	s.rounds++
	var awaited []*peerState
	for _, name := range s.rule.Peers {
		p := s.peers[name]
		if p.watch == watchSawViolation {
			p.watch = watchNone
		} else if !p.inFlight() && !p.isWatching(s.now()) {
			s.ask(ctx, name)
			if p.latency < samplePause {
				awaited = append(awaited, p)
			}
		}
	}
	waiting, stop := context.WithTimeout(ctx, samplePause)
	defer stop()
	for _, p := range awaited {
		for p.inFlight() && waiting.Err() == nil {
			select {
			case a := <-s.answers:
				s.receive(a)
			case <-waiting.Done():
			}
		}
	}
	for _, name := range s.rule.Peers {
		// The coordinator may know without an answer that the latest sample is out of date.
		p, status := s.peers[name], s.evaluator.sampleWithoutAnswer(name)
		restarted := status.Life != p.latest.Life
		if !isSilent(status) || restarted || p.inFlight() && s.now()-p.askedAt > p.answerTimeout() {
			s.setLatest(status, s.now())
		}
		s.watch(ctx, name)
	}
	s.answered = s.answered || s.rule.answered(s.samples())
	s.rule.comparability.addRound(s.samples(), s.rule.Named)
}

func (s *sampler) ask(ctx context.Context, name string) {
	p := s.peers[name]
	p.askedAt, p.askedInRound = s.now(), s.rounds
	p.questionDueAt = p.askedAt + maxWatchAge
	if p.latest.Presence != expect.Silent {
		p.waitingSince = p.askedAt
	}
	s.asking.Go(func() {
		limited, cancel := context.WithTimeout(ctx, questionTimeout)
		defer cancel()
		if got := s.evaluator.sample(limited, name, s.rule.Probes[name], ""); ctx.Err() == nil {
			s.answers <- sampleAnswer{got, s.now()}
		}
	})
}

// watch tells a peer to report when its latest result changes.
func (s *sampler) watch(ctx context.Context, name string) {
	p, result := s.peers[name], s.peers[name].latest.Result
	mustStayTrue := !s.mayBackOff
	if mustStayTrue && p.watch == watchNone && result != "" && s.now() >= p.noWatchUntil {
		p.watch, p.watched = watchOpen, p.latest
		s.asking.Go(func() { s.changes <- s.evaluator.sample(ctx, name, s.rule.Probes[name], result) })
	}
}

// watchEnded handles the result of a watch. The next round normally polls the peer, because its
// state may have changed again. After a violation it must not, or a newer answer could replace the
// violating sample before it is evaluated.
func (s *sampler) watchEnded(got expect.Sample) {
	p := s.peers[got.Peer]
	if !s.rule.countsPeers() || got.Result != "" && s.rule.sameState(p.watched, got) {
		p.noWatchUntil = s.now() + watchPause
	}
	p.watch = watchNone
	if s.rule.Each && got.True {
		p.watch = watchSawViolation
		s.setLatest(got, s.now())
	}
}

// collect takes the answers that have arrived since the last round.
func (s *sampler) collect() {
	for len(s.answers) > 0 {
		s.receive(<-s.answers)
	}
	for len(s.changes) > 0 {
		s.watchEnded(<-s.changes)
	}
}

func (s *sampler) receive(a sampleAnswer) {
	p := s.peers[a.Peer]
	p.latency, p.heardInRound = a.at-p.askedAt, p.askedInRound
	if hasAnswered(p.latest) && a.Number < p.latest.Number { // a confirmation (see confirm.go) has already got a newer answer
		return
	}
	if p.latest.Presence == expect.Silent && p.waitingSince <= s.deadline {
		a.at = min(a.at, s.deadline) // it was asked before the deadline, so it stands for that time
	}
	s.setLatest(a.Sample, a.at)
}

// setLatest makes a sample the latest one of its peer.
func (s *sampler) setLatest(got expect.Sample, at time.Duration) {
	p := s.peers[got.Peer]
	s.evaluator.readings.add(s.subject, got, at)
	s.updateHistory(got, at)
	if hasAnswered(got) {
		p.lastLife = got.Life
	} else if s.rule.Each && got.Presence == expect.Failed { // it violates the rule, unless the peer is still starting
		got.True = p.answeredIn(got.Life) && s.evaluator.isRunning(got.Peer)
	}
	if s.mayBackOff {
		s.evaluator.backoff.resetIfChanged(p.latest, got)
	}
	got.Since = at
	if s.rule.sameState(p.lastNonSilent, got) {
		got.Since = p.lastNonSilent.Since
	} else if got.Presence != expect.Silent {
		s.endInterval(p, at-p.latency) // the state had ended when the peer was asked
	}
	got.SeenSince = at
	if got.Seen == p.lastNonSilent.Seen && got.Life == p.lastNonSilent.Life {
		got.SeenSince = max(got.Since, p.lastNonSilent.SeenSince) // Seen may show only a part of the value
	}
	if got.Since <= s.deadline {
		p.beforeDeadline = got
	}
	p.progress = max(p.progress, progressOf(got))
	p.latest = got
	if got.Presence != expect.Silent {
		p.lastNonSilent, p.heardAt = got, at
	}
}

// errIfNoneCanRun returns an error if no peer has ever answered, because the peers cannot run the
// command.
func (s *sampler) errIfNoneCanRun() error {
	able := func(got expect.Sample) bool { return !got.Invalid && got.Presence != expect.Absent }
	if s.answered || slices.ContainsFunc(s.samples(), able) {
		return nil
	}
	return s.errIfAnyCannotRun()
}

// errIfAnyCannotRun returns an error if some peer has never answered, because it cannot run the
// command.
func (s *sampler) errIfAnyCannotRun() error {
	for _, got := range s.samples() {
		if (got.Invalid || got.WrongCode) && s.peers[got.Peer].progress < everAnswered {
			return fmt.Errorf("%s: %s", got.Peer, phrase.Clean(strings.TrimPrefix(got.Seen, expect.ErrorLabel)))
		}
	}
	return nil
}

// pause waits for the next round. Its length varies, so that the rounds do not keep step with the
// timers of a program. Faults, events of applications and wake end it, because states often begin
// with them.
func (s *sampler) pause(ctx context.Context, over <-chan struct{}) {
	var extra time.Duration
	var backoffEnded <-chan struct{}
	if s.mayBackOff && !s.hasStaleAnswer() {
		extra, backoffEnded = s.evaluator.backoff.extraPause(ctx, s.rule.Every)
		s.backedOff = s.backedOff || extra > 0
		extra += samplePause / 10 // so that the mean pause is samplePause
	}
	select {
	case <-ctx.Done():
	case <-over:
	case <-backoffEnded:
	case <-time.After(extra + samplePause - time.Duration(s.random.Int64N(int64(samplePause/5)))):
	case <-s.wake:
		s.forceAsking()
	case got := <-s.changes:
		s.watchEnded(got)
		s.limiter.wait(ctx)
	case e := <-s.news:
		if s.mayBackOff && isNews(e) {
			s.evaluator.backoff.reset()
		}
		s.limiter.wait(ctx)
	}
	for len(s.news) > 0 {
		<-s.news
	}
}
