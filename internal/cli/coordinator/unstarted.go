package coordinator

import (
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

// This file gives results to the suites that cannot start.

// cannotStart is the title of the failure of such a suite.
const cannotStart = "the suite cannot start"

// wrongSuite is a suite that cannot be read, has mistakes, or names a program that is missing.
type wrongSuite struct {
	file string
	err  error
}

// wrongSuitesError has the exit code Usage. Its errors were already printed.
type wrongSuitesError []wrongSuite

func (e wrongSuitesError) Error() string { return e.Unwrap().Error() }

func (wrongSuitesError) Unwrap() error { return cmdline.Exit{Code: cmdline.Usage} }

// orNil returns nil if no suite is wrong.
func (e wrongSuitesError) orNil() error {
	if len(e) == 0 {
		return nil
	}
	return e
}

// runnable returns the suites to run, and the wrong ones. If any is wrong, the others run only with
// --keep-going.
func (s *session) runnable(paths []string) ([]*suite.Suite, wrongSuitesError, error) {
	suites, err := s.parse(paths)
	wrong, ok := errors.AsType[wrongSuitesError](err)
	if err != nil && !ok {
		return nil, nil, err
	}
	if suites, err = s.flags.pick(suites); err != nil && len(wrong) == 0 { // else the wrong one may be meant
		return nil, nil, err
	}
	missing, _ := errors.AsType[wrongSuitesError](findPrograms(s.std, s.flags.runner, suites))
	if wrong = append(wrong, missing...); len(wrong) > 0 && !s.flags.KeepGoing {
		return nil, wrong, nil
	}
	return slices.DeleteFunc(suites, func(of *suite.Suite) bool {
		return slices.ContainsFunc(missing, func(w wrongSuite) bool { return w.file == of.File })
	}), wrong, nil
}

// standIns returns a suite without steps for each wrong one.
func (e wrongSuitesError) standIns() (suites []*suite.Suite) {
	for _, w := range e {
		base := filepath.Base(w.file)
		suites = append(suites, &suite.Suite{Name: strings.TrimSuffix(base, filepath.Ext(base)), File: w.file})
	}
	return suites
}

// addWrong adds a wrong suite to the results. of is its stand-in.
func (r *runs) addWrong(w wrongSuite, of *suite.Suite) error {
	r.done, r.failed = r.done+1, append(r.failed, r.folders[of])
	r.flags.github.addWrong(w)
	run := record.New(record.Run{Suite: of.Name, File: of.File, Runner: r.flags.name, Start: time.Now()}).Run()
	if r.many {
		run.Title = r.folders[of]
	}
	return r.reports.add(failedBy(run, cannotStart, w.err), r.folder(of, 1), run.Title)
}

// broken returns the record of a job that ended with an error. run is nil if nothing was started.
func (r *runs) broken(run *record.Run, err error, job *lab.Job, title string) *record.Run {
	switch {
	case run == nil:
		run = failedBy(record.New(r.head(job)).Run(), cannotStart, err)
	case run.OK():
		run = failedBy(run, "the run ended with an error", err)
	default:
		return run
	}
	if r.many { // the session ends with only its first error
		run.Title = title
		_, _ = fmt.Fprintf(job.Out, "FAIL %s  %s\n", phrase.Clean(title), phrase.Clean(err.Error()))
	}
	return run
}

// failedBy ends a run with a problem.
func failedBy(run *record.Run, text string, err error) *record.Run {
	problem := record.Problem{Text: text, Details: strings.Split(err.Error(), "\n"), At: run.Duration}
	run.Problems, run.Over = append(slices.Clone(run.Problems), problem), true
	return run
}
