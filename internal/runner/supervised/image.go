package supervised

import (
	"context"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A peer's container image comes from an "image" line in the suite, or else from a flag such as
// --image. Only with the line does the run use the image's own settings, such as USER and WORKDIR.
// This file has the notes and hints for users who mix up the two.

// WithoutImage returns the peers for which the suite has no "image" line. They get the flag's
// image.
func WithoutImage(of *suite.Suite) []string {
	return slices.DeleteFunc(slices.Clone(of.Peers), func(peer string) bool { return of.Program.Of(peer).HasImage() })
}

// NoteUnusedFlag tells the user if a flag names an image that no peer runs.
func NoteUnusedFlag(j *lab.Job, flag, image string) {
	runs := func(peer string) bool { return j.Suite.Program.Of(peer).Image == image }
	if image != "" && len(WithoutImage(j.Suite)) == 0 && !slices.ContainsFunc(j.Suite.Peers, runs) {
		j.Book.Write(record.Change{Note: fmt.Sprintf("%s %s has no effect, because the suite names the image of each peer", flag, image)})
	}
}

// MayNeedImageLine reports whether the user probably meant to run the program of an image that a
// flag names, which needs an "image" line. If the suite runs peerlab's own program, only a "ready"
// or "command" line suggests that.
func MayNeedImageLine(of *suite.Suite) bool {
	return len(WithoutImage(of)) > 0 && (!of.NeedsInit() || of.Program.HasActions())
}

// ImageHint returns the advice for a failed run in which a flag has ignored some settings of an image.
func ImageHint(flag, settings, image string) string {
	return fmt.Sprintf("help: %s does not use the %s of the image; if the program needs that, add this line to the suite: image %s",
		flag, settings, image)
}

// ProgramFailed reports whether the first failure of a job is that of a program or a command, before
// any fault. An interruption and a failed check do not count.
func ProgramFailed(ctx context.Context, j *lab.Job) bool {
	run := j.Book.Run()
	failures := run.Failures()
	if ctx.Err() != nil || len(run.Lives) == 0 || len(failures) == 0 {
		return false
	}
	return failures[0].Result == "" && len(failures[0].Faults) == 0
}
