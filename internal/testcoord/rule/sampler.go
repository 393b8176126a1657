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
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

const (
	// samplePause is the usual pause between two rounds. News ends it early, but after a burst of
	// rounds only once in newsPause.
	samplePause = 100 * time.Millisecond
	newsPause   = 20 * time.Millisecond
	newsBurst   = 10
	// askAgain is when a question without an answer is cancelled.
	askAgain = 5 * time.Second
	// trustFor is how long a peer that watches its state is not asked. It may hang meanwhile.
	trustFor = 3 * time.Second
	// watchPause is the time without a watch after one has ended for nothing. Such a result changes
	// all the time, or the peer cannot watch.
	watchPause = time.Second

	forever = time.Duration(1<<63 - 1)
)

// sampler follows the state of the peers of a rule. A slow peer does not delay the others: it has one
// open question at a time, and its answer counts from the next round. If the rule must stay true, peers
// that attach watch their own state and report a change, so they are rarely asked.
type sampler struct {
	judge   *Judge
	rule    *Rule
	peers   map[string]*sampled
	chance  *rand.Rand
	subject string // of the readings

	rounds int
	// answered is set once enough peers have answered to judge the rule.
	answered bool
	pace     pace
	wake     <-chan struct{} // asks for a round at once; may be nil
	// last is the end of the rule's time. Later states do not count.
	last time.Duration
	// over is set when the time of the rule is over. end is when, and lastRound the round before.
	over      bool
	end       time.Duration
	lastRound int
	// waits is set if the sampler may rest in a lull. rested is set once it has done so.
	waits, rested bool

	answers chan sampleAnswer
	changes chan expect.Sample // the ends of watches
	news    <-chan record.Event
	asking  sync.WaitGroup
}

// sampled is what a sampler knows about a peer.
type sampled struct {
	index    int // in the peers of the rule
	latest   expect.Sample
	known    expect.Sample // the latest one that is not Silent
	inTime   expect.Sample // the latest one that began in the rule's time
	counted  bool          // whether any sample had an answer
	hadValue bool          // whether any sample had a value to agree on
	ran      bool          // whether any sample was not Absent
	lastLife int           // the life of the latest sample with an answer
	breaks   bool          // whether known has broken the rule
	open     bool          // whether a question has no answer yet
	asked    time.Duration // when the latest question was sent
	awaited  time.Duration // when the first question after the latest answer was sent
	took     time.Duration // how long the latest answer took
	heard    time.Duration // when known was last seen
	trail    trail         // only if the peers must agree

	askedIn, heardIn int // the rounds of the latest question, and of the latest one with an answer

	watched  expect.Sample // the peer watches its Result, unless that is ""
	noWatch  time.Duration // until when to start no watch
	outdated bool          // whether the next round must ask in spite of a watch
	caught   bool          // whether a watch has seen a violation, so that the next round must not ask
}

// trusted reports whether the peer will tell when its latest sample is no longer right.
func (p *sampled) trusted(now time.Duration) bool {
	return p.watched.Result != "" && p.watched.Result == p.latest.Result && !p.outdated && now-p.asked < trustFor
}

// patience is how long an answer may take before the peer counts as silent.
func (p *sampled) patience() time.Duration { return samplePause + 4*p.took }

type sampleAnswer struct {
	expect.Sample
	at time.Duration
}

func (j *Judge) newSampler(r *Rule) *sampler {
	s := &sampler{
		judge: j, rule: r, peers: map[string]*sampled{}, chance: rand.New(rand.NewPCG(j.seed, 0)), last: forever,
		subject: r.subject(), pace: pace{pause: newsPause},
		answers: make(chan sampleAnswer, len(r.Peers)), changes: make(chan expect.Sample, len(r.Peers)),
	}
	for i, name := range r.Peers {
		s.peers[name] = &sampled{index: i, latest: j.unanswered(name)}
	}
	return s
}

func (s *sampler) now() time.Duration { return s.judge.peers.Now() }

// run calls each after every round, until it returns false or ctx ends. When over is closed, the next round
// asks all peers. run returns an error if the peers cannot run the command of the rule.
func (s *sampler) run(ctx context.Context, over <-chan struct{}, each func() bool) error {
	free := s.rule.probe().Question == ""
	news, stop := s.judge.peers.Listen(func(e record.Event) bool {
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
			over, s.over, s.end, s.lastRound = nil, true, s.now(), s.rounds
			s.distrust()
		}
		if s.round(ctx); ctx.Err() != nil {
			return nil
		}
		if err := s.invalid(); err != nil || !each() {
			return err
		}
	}
}

// await is run for a rule that has to become true. It polls as often as an expectation does, and
// less often in a lull.
func (s *sampler) await(ctx context.Context, each func() bool) error {
	s.waits = true
	if s.rule.probe().Question != "" {
		s.pace.pause = samplePause
	}
	return s.run(ctx, nil, func() bool { return s.catchesUp() || each() })
}

// catchesUp reports whether the latest answer of a slow peer is from before a rest, and so too old to be judged
// with the others.
func (s *sampler) catchesUp() bool {
	return s.rested && slices.ContainsFunc(s.rule.Peers, func(name string) bool {
		p := s.peers[name]
		return p.open && hasAnswered(p.latest) && s.now()-p.heard > p.took+samplePause
	})
}

// distrust makes the next round ask the peers that watch their state, too.
func (s *sampler) distrust() {
	for _, p := range s.peers {
		p.outdated = true
	}
}

// samples returns the latest sample of each peer.
func (s *sampler) samples() []expect.Sample {
	return phrase.Each(s.rule.Peers, func(name string) expect.Sample { return s.peers[name].latest })
}

// heardSinceOver reports whether each peer has answered a question since the time was over, unless it is
// absent or silent.
func (s *sampler) heardSinceOver() bool {
	return !slices.ContainsFunc(s.rule.Peers, func(name string) bool {
		p := s.peers[name]
		return p.heardIn <= s.lastRound && p.latest.Presence != expect.Absent && p.latest.Presence != expect.Silent
	})
}

// round asks the peers that have no open question, and waits for those that usually answer quickly.
func (s *sampler) round(ctx context.Context) {
	s.collect()
	s.rounds++
	var awaited []*sampled
	for _, name := range s.rule.Peers {
		p := s.peers[name]
		if p.caught {
			p.caught = false
		} else if !p.open && !p.trusted(s.now()) {
			if s.ask(ctx, name); p.took < samplePause {
				awaited = append(awaited, p)
			}
		}
	}
	waiting, stop := context.WithTimeout(ctx, samplePause)
	defer stop()
	for _, p := range awaited {
		for p.open && waiting.Err() == nil {
			select {
			case a := <-s.answers:
				s.receive(a)
			case <-waiting.Done():
			}
		}
	}
	for _, name := range s.rule.Peers {
		p, now := s.peers[name], s.judge.unanswered(name)
		if now.Presence != expect.Silent || now.Life != p.latest.Life || p.open && s.now()-p.asked > p.patience() {
			s.note(now, s.now())
		}
		s.watch(ctx, name)
	}
	s.answered = s.answered || s.rule.answered(s.samples())
	s.rule.fits.addRound(s.samples(), s.rule.Named)
}

func (s *sampler) ask(ctx context.Context, name string) {
	p := s.peers[name]
	p.open, p.outdated, p.asked, p.askedIn = true, false, s.now(), s.rounds
	if p.latest.Presence != expect.Silent {
		p.awaited = p.asked
	}
	s.asking.Go(func() {
		limited, cancel := context.WithTimeout(ctx, askAgain)
		defer cancel()
		if got := s.judge.sample(limited, name, s.rule.Probes[name], ""); ctx.Err() == nil {
			s.answers <- sampleAnswer{got, s.now()}
		}
	})
}

// watch tells a peer to report when its latest result changes.
func (s *sampler) watch(ctx context.Context, name string) {
	p, result := s.peers[name], s.peers[name].latest.Result
	if !s.waits && p.watched.Result == "" && result != "" && s.now() >= p.noWatch {
		p.watched = p.latest
		s.asking.Go(func() { s.changes <- s.judge.sample(ctx, name, s.rule.Probes[name], result) })
	}
}

// changed takes the end of a watch. The next round asks the peer, because it may have changed again.
func (s *sampler) changed(got expect.Sample) {
	p := s.peers[got.Peer]
	if !s.rule.counts() || got.Result != "" && s.rule.same(p.watched, got) {
		p.noWatch = s.now() + watchPause
	}
	p.watched = expect.Sample{}
	if p.caught = s.rule.Each && got.True; p.caught {
		s.note(got, s.now())
	}
}

// collect takes the answers that have arrived since the last round.
func (s *sampler) collect() {
	for len(s.answers) > 0 {
		s.receive(<-s.answers)
	}
	for len(s.changes) > 0 {
		s.changed(<-s.changes)
	}
}

func (s *sampler) receive(a sampleAnswer) {
	p := s.peers[a.Peer]
	p.open, p.took, p.heardIn = false, a.at-p.asked, p.askedIn
	if hasAnswered(p.latest) && a.Number < p.latest.Number { // a confirmation has overtaken it
		return
	}
	if p.latest.Presence == expect.Silent && p.awaited <= s.last {
		a.at = min(a.at, s.last) // it was due in the rule's time, and nothing else is known of that
	}
	s.note(a.Sample, a.at)
}

// note makes a sample the latest one of its peer.
func (s *sampler) note(got expect.Sample, at time.Duration) {
	p := s.peers[got.Peer]
	s.judge.readings.add(s.subject, got, at)
	s.follow(got, at)
	if hasAnswered(got) {
		p.lastLife = got.Life
	} else if s.rule.Each && got.Presence == expect.Failed { // it breaks the rule, unless the peer is still starting
		got.True = p.counted && p.lastLife == got.Life && s.judge.runs(got.Peer)
	}
	if s.waits {
		s.judge.lull.note(p.latest, got)
	}
	if got.Since = at; s.rule.same(p.known, got) {
		got.Since = p.known.Since
	} else if got.Presence != expect.Silent {
		s.endInterval(p, at-p.took) // the state had ended when the peer was asked
	}
	if got.SeenSince = at; got.Seen == p.known.Seen && got.Life == p.known.Life {
		got.SeenSince = max(got.Since, p.known.SeenSince) // Seen may show only a part of the value
	}
	if got.Since <= s.last {
		p.inTime = got
	}
	p.counted = p.counted || got.Presence == expect.Answered
	p.hadValue = p.hadValue || hasValue(got)
	p.ran = p.ran || got.Presence != expect.Absent
	if p.latest = got; got.Presence != expect.Silent {
		p.known, p.heard = got, at
	}
}

// invalid returns an error if no peer has ever answered, because the peers cannot run the command.
func (s *sampler) invalid() error {
	able := func(got expect.Sample) bool { return !got.Invalid && got.Presence != expect.Absent }
	if s.answered || slices.ContainsFunc(s.samples(), able) {
		return nil
	}
	return s.unable()
}

// unable returns an error if some peer has never answered, because it cannot run the command.
func (s *sampler) unable() error {
	for _, got := range s.samples() {
		if (got.Invalid || got.WrongCode) && !s.peers[got.Peer].counted {
			return fmt.Errorf("%s: %s", got.Peer, phrase.Clean(strings.TrimPrefix(got.Seen, expect.ErrorLabel)))
		}
	}
	return nil
}

// pause waits for the next round. Its length varies, so that the rounds do not keep step with the timers
// of a program. Faults, events of applications and wake end it, because states often begin with them.
func (s *sampler) pause(ctx context.Context, over <-chan struct{}) {
	var extra time.Duration
	var lullEnded <-chan struct{}
	if s.waits && !s.catchesUp() {
		extra, lullEnded = s.judge.lull.rest(ctx, s.rule.Every)
		s.rested = s.rested || extra > 0
		extra += samplePause / 10 // so that the mean pause is samplePause
	}
	select {
	case <-ctx.Done():
	case <-over:
	case <-lullEnded:
	case <-time.After(extra + samplePause - time.Duration(s.chance.Int64N(int64(samplePause/5)))):
	case <-s.wake:
		s.distrust()
	case got := <-s.changes:
		s.changed(got)
		s.pace.wait(ctx)
	case e := <-s.news:
		if s.waits && isNews(e) {
			s.judge.lull.end()
		}
		s.pace.wait(ctx)
	}
	for len(s.news) > 0 {
		<-s.news
	}
}

// pace limits the work that a flood of news causes.
type pace struct {
	pause time.Duration
	spent time.Time
}

// wait returns at once for a burst of calls, and then once in each pause.
func (p *pace) wait(ctx context.Context) {
	if oldest := time.Now().Add(-newsBurst * p.pause); p.spent.Before(oldest) {
		p.spent = oldest
	}
	p.spent = p.spent.Add(p.pause)
	if left := time.Until(p.spent); left > 0 {
		_ = sleep.For(ctx, left) // the caller notices the end of ctx
	}
}
