package coordinator

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file turns suites that cannot start into failed runs, so that reports and CI show them.

// cannotStart is the title of the failure of such a suite.
const cannotStart = "the suite cannot start"

// invalidSuite is a suite that cannot be read, has mistakes, or names a program that is missing.
type invalidSuite struct {
	file string
	err  error
}

// invalidSuitesError lists the suites that cannot start. It has the exit code Usage. Its errors
// were already printed.
type invalidSuitesError []invalidSuite

func (e invalidSuitesError) Error() string { return e.Unwrap().Error() }

func (invalidSuitesError) Unwrap() error { return cmdline.Exit{Code: cmdline.Usage} }

// orNil returns nil if no suite is wrong.
func (e invalidSuitesError) orNil() error {
	if len(e) == 0 {
		return nil
	}
	return e
}

// runnableSuites returns the suites to run, and the invalid ones. If any is invalid, the others run
// only with --keep-going.
func (s *session) runnableSuites(ctx context.Context, paths []string) ([]*suite.Suite, invalidSuitesError, error) {
	suites, err := s.parse(paths)
	invalid, ok := errors.AsType[invalidSuitesError](err)
	if err != nil && !ok {
		return nil, nil, err
	}
	// If --filter matches nothing while some suites are invalid, the user may have meant one of
	// those, so report them instead.
	if suites, err = s.flags.selectSuites(suites); err != nil && len(invalid) == 0 {
		return nil, nil, err
	}
	if err := s.flags.checkDefaultRunners(suites); err != nil {
		return nil, nil, err
	}
	var missing invalidSuitesError
	for _, one := range suites {
		missing = append(missing, findPrograms(s.std, s.flags.runnerOf(one), one)...)
	}
	invalid = append(invalid, missing...)
	if len(invalid) > 0 && !s.flags.KeepGoing {
		return nil, invalid, nil
	}
	suites = slices.DeleteFunc(suites, missing.has)
	err = s.reloadImages(ctx, suites)
	unloaded, ok := errors.AsType[invalidSuitesError](err)
	if err != nil && !ok {
		return nil, nil, err
	}
	if ok && !s.flags.KeepGoing {
		return nil, unloaded, nil
	}
	return slices.DeleteFunc(suites, unloaded.has), append(invalid, unloaded...), nil
}

func (e invalidSuitesError) has(testSuite *suite.Suite) bool {
	return slices.ContainsFunc(e, func(w invalidSuite) bool { return w.file == testSuite.File })
}

// placeholderSuites returns an empty suite for each invalid one, to give it a name in reports.
func (e invalidSuitesError) placeholderSuites() (suites []*suite.Suite) {
	for _, w := range e {
		base := filepath.Base(w.file)
		suites = append(suites, &suite.Suite{Name: strings.TrimSuffix(base, filepath.Ext(base)), File: w.file})
	}
	return suites
}

// addInvalidSuite records an invalid suite as a failed run. testSuite is its placeholder.
func (r *runBatch) addInvalidSuite(w invalidSuite, testSuite *suite.Suite) error {
	r.done, r.failed = r.done+1, append(r.failed, r.dirNames[testSuite])
	r.flags.github.addInvalidSuite(w)
	run := record.New(record.Run{
		Suite: testSuite.Name, File: testSuite.File, Runner: r.flags.runnerName, Start: time.Now(),
	}).Run()
	if r.many {
		run.Title = r.dirNames[testSuite]
	}
	return r.reports.add(withProblem(run, cannotStart, w.err), r.runDir(testSuite, 1), run.Title)
}

// recordOfError returns a failed record for a job that ended with an error. run is nil if nothing
// was started.
func (r *runBatch) recordOfError(run *record.Run, err error, job *lab.Job, title string) *record.Run {
	switch {
	case run == nil:
		run = withProblem(record.New(r.head(job)).Run(), cannotStart, err)
	case run.OK():
		run = withProblem(run, "the run ended with an error", err)
	default:
		return run
	}
	// The command prints only the first error when it exits, so with several runs, print each now.
	if r.many {
		run.Title = title
		_, _ = fmt.Fprintf(job.Out, "FAIL %s  %s\n", phrase.Clean(title), phrase.Clean(err.Error()))
	}
	return run
}

// withProblem marks a run as finished and failed, with err as its problem.
func withProblem(run *record.Run, text string, err error) *record.Run {
	problem := record.Problem{Text: text, Details: strings.Split(err.Error(), "\n"), At: run.Duration}
	run.Problems, run.Over = append(slices.Clone(run.Problems), problem), true
	return run
}
