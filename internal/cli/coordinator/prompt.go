package coordinator

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/console/term"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// place is where the lines of a prompt run, such as a lab with running peers.
type place interface {
	// Run runs a line or a block of the suite language, and reports whether it passed. If the text has
	// mistakes, nothing runs, and the error is of type suite.Errors.
	Run(ctx context.Context, text string) (passed bool, err error)
	// Record returns what has happened so far. Its duration is the current time.
	Record() *record.Run
	// Waiting returns what the running line waits for.
	Waiting() []string
	// Close waits for lines in the background, and reports whether they passed. If cut is set, it
	// interrupts them.
	Close(cut bool) bool
}

// prompt runs the lines of a person or a program at a place, and shows the results and the news.
type prompt struct {
	place
	suite *suite.Suite // the names and commands that lines can use
	name  string
	words map[string]word // the prompt's own words, in addition to those of suites
	std   cmdline.Stdio
	json  bool            // whether to write a JSON object for each line and each piece of news
	lines <-chan string   // the lines of standard input
	out   *console.Output // nil without a terminal
	again bool            // whether take is called again
	last  string          // the word that ended the prompt; endOfInput after the last line

	runner string        // for save, like the next three
	saved  []string      // the files that save wrote
	kept   []string      // the lines that passed
	done   time.Duration // when the latest of them ended

	faults atomic.Pointer[[]string] // the active ones; set by take
	bad    atomic.Bool              // whether a line has failed, or a peer has died

	mu      sync.Mutex
	open    bool         // guarded by mu, like all below; whether to show news
	echo    bool         // whether to show each step before its result
	answer  *answer      // to the running line
	failure *record.Step // the latest one
	news    news
}

// endOfInput is what package term passes to Execute for Ctrl-D.
const endOfInput = "/quit"

// word is a word of a prompt that is not part of the suite language.
type word struct {
	about string
	args  bool // whether text can follow
	// run returns the answer. It is nil if the word ends the prompt.
	run func(p *prompt, ctx context.Context, text string) (string, error)
}

// take runs lines until one of them ends the prompt, or the input ends. It returns that line.
func (p *prompt) take(ctx context.Context) (last string, err error) {
	p.mu.Lock()
	p.open, p.news.items = true, nil
	p.mu.Unlock()
	p.done = p.Record().Duration
	p.seeFaults()
	defer func() {
		if !p.again {
			p.Close(p.out != nil || p.last != endOfInput)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.tell(0)
		p.open = false
	}()
	defer cmdline.Repeat(ctx, newsEvery, func(context.Context) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.tell(newsEvery)
	})()
	p.last = endOfInput
	if p.out != nil {
		s := console.NewSession(console.SessionConfig{Output: p.out, Language: p, Interactive: true})
		defer s.Close()
		s.History = console.NewHistory("")
		err = term.Run(ctx, s, p.lead, cmdline.Colored("auto", true))
		return p.last, err
	}
	var typed []string // the lines of an unfinished block
	for {
		lead, _ := p.lead()
		if cmdline.IsTerminal(p.std.In) {
			_, _ = fmt.Fprint(p.std.Out, lead)
		}
		select {
		case line, more := <-p.lines:
			if more && !p.json && !cmdline.IsTerminal(p.std.In) {
				_, _ = fmt.Fprintln(p.std.Out, lead+command.Clean(line))
			}
			typed = append(typed, line)
			text := strings.Join(typed, "\n")
			if more && p.Unfinished(text) {
				continue
			}
			if typed = nil; p.Execute(ctx, text, nil).Quit || !more {
				return p.last, context.Cause(ctx)
			}
		case <-ctx.Done():
			return p.last, context.Cause(ctx)
		}
	}
}

// lead returns the text before typed lines, and whether a fault is active.
func (p *prompt) lead() (text string, alarm bool) {
	n := len(*p.faults.Load())
	if n == 0 {
		return p.name + "> ", false
	}
	return fmt.Sprintf("%s (%s)> ", p.name, command.Counted(n, "fault")), true
}

// Unfinished implements console.Language.
func (p *prompt) Unfinished(text string) bool { return p.suite.Unfinished(text) }

// Lacks implements console.Language.
func (p *prompt) Lacks(text string) bool {
	first, _, more := strings.Cut(text, " ")
	if own, is := p.words[first]; is {
		return own.args && !more
	}
	return p.suite.Lacks(text)
}

// Execute implements console.Language.
func (p *prompt) Execute(ctx context.Context, text string, _ io.Writer) (o command.Outcome) {
	text = strings.TrimSpace(text)
	first, rest, _ := strings.Cut(text, " ")
	own, is := p.words[first]
	is = is && (rest == "" || own.args)
	switch {
	case text == endOfInput || is && own.run == nil:
		p.last = text
		return command.Outcome{Quit: true}
	case text == "" || strings.HasPrefix(text, "#"):
		return o
	}
	p.mu.Lock()
	p.answer, p.echo = &answer{Line: text}, strings.Contains(text, "\n")
	p.mu.Unlock()
	passed, err, said := false, error(nil), ""
	if is {
		said, err = own.run(p, ctx, strings.TrimSpace(rest))
		passed = err == nil
	} else {
		before := p.notice(text)
		if passed, err = p.run(ctx, text); passed {
			p.kept, p.done = append(append(p.kept, before...), text), p.Record().Duration
		}
	}
	p.seeFaults()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tell(0)
	if said != "" {
		p.print(strings.Split(strings.TrimRight(said, "\n"), "\n")...)
	}
	if err != nil {
		p.wrong(err)
	}
	if p.answer.OK = passed; p.json {
		p.write(p.answer)
	}
	p.answer = nil
	if !passed {
		p.bad.Store(true)
	}
	_, broke := errors.AsType[*sim.BrokenError](err) // nothing is left of the place
	return command.Outcome{Err: ctx.Err(), Quit: broke}
}

// run runs a line of the suite language. After a while, it shows for whom the line waits.
func (p *prompt) run(ctx context.Context, text string) (passed bool, err error) {
	if p.out != nil {
		t, began, shown := p.out.Terminal(), time.Now(), false
		stop := cmdline.Repeat(ctx, 200*time.Millisecond, func(context.Context) {
			if took := time.Since(began); took > 500*time.Millisecond {
				t.Block([]string{fmt.Sprintf("  %.1fs  waits for %s; Ctrl-C stops this line", took.Seconds(), record.JoinFirst(p.Waiting(), 3, ", "))})
				shown = true
			}
		})
		defer func() {
			if stop(); shown {
				t.Block([]string{})
			}
		}()
	}
	return p.Run(ctx, text)
}

// Complete implements console.Language.
func (p *prompt) Complete(_ context.Context, line string, cursor int) (offers []app.Suggestion, start int) {
	head := line[:cursor]
	from := strings.LastIndexByte(head, '\n') + 1
	offers, start = p.suite.Complete(head[from:])
	if first, rest, found := strings.Cut(head, " "); first == "save" && found {
		return console.CompleteFiles(rest), len(first) + 1
	}
	if head[from:from+start] == "lab heal " {
		for _, fault := range *p.faults.Load() {
			if _, id, found := strings.Cut(fault, " as "); found && strings.HasPrefix(id, head[from+start:]) {
				offers = append(offers, app.Suggestion{Text: id, Description: fault})
			}
		}
	}
	for name, w := range p.words {
		if from == 0 && name != "" && strings.HasPrefix(name, head) {
			offers = append(offers, app.Suggestion{Text: name, Description: w.about})
		}
	}
	return offers, from + start
}

// readLines sends the lines of a file. Its goroutine runs until the end of the file or of the
// process, because reading a terminal cannot be interrupted.
func readLines(file io.Reader) <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		in := bufio.NewScanner(file)
		in.Buffer(nil, 1<<24) // the parser reports lines that are too long
		for in.Scan() {
			lines <- in.Text()
		}
	}()
	return lines
}
