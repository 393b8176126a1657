package coordinator

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// imageLoader is a runner that needs the container images of a suite before it can describe a run.
type imageLoader interface {
	LoadImages(ctx context.Context, of *suite.Suite, say func(string, ...any)) error
}

// loadImages lets a runner pull and unpack the images of suites, until a signal arrives. It prints
// the failures, and returns them as an invalidSuitesError.
func loadImages(ctx context.Context, std cmdline.Stdio, r any, suites ...*suite.Suite) error {
	loader, ok := r.(imageLoader)
	hasImages := func(s *suite.Suite) bool { return slices.ContainsFunc(s.Peers, s.SimulatesImage) }
	if !ok || !slices.ContainsFunc(suites, hasImages) {
		return nil
	}
	// Searches and prompts do not handle Ctrl-C at this point.
	ctx, stop := cmdline.UntilSignal(ctx, nil, nil, nil, false)
	defer stop()
	var invalid invalidSuitesError
	for _, s := range suites {
		err := loader.LoadImages(ctx, s, cmdline.NoticePrinter(std.Err))
		if interrupted := cmdline.Interrupted(ctx); interrupted != nil {
			return interrupted
		}
		if err != nil {
			invalid = append(invalid, reportInvalid(std, s, err))
		}
	}
	return invalid.orNil()
}

// reportInvalid prints why a suite cannot start. The error may quote an image or a registry.
func reportInvalid(std cmdline.Stdio, s *suite.Suite, err error) invalidSuite {
	lines := phrase.Each(strings.Split(err.Error(), "\n"), phrase.Clean)
	_, _ = fmt.Fprintf(std.Err, "%s: %s\n", s.File, strings.Join(lines, "\n"))
	return invalidSuite{s.File, err}
}

// reloadImages is loadImages for one round of runs. With --watch, images may have changed since
// the last round, and a change of their files starts the next.
func (s *session) reloadImages(ctx context.Context, suites []*suite.Suite) error {
	simulator, simulated := s.flags.simulation(suites)
	if simulator != nil {
		simulator.ReleaseImages()
	}
	for _, testSuite := range suites {
		for _, file := range testSuite.ImageFiles() {
			s.fileStamps[file] = fileStamp(file)
		}
	}
	return loadImages(ctx, s.std, simulator, simulated...)
}
