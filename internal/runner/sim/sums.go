package sim

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"maps"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Sums has the checksums in a printed command. The run's checksum decides whether a replay is the
// same run. If it is not, the others tell what has changed.
type Sums struct {
	// programs covers peerlab and the suite's programs, and text the suite and the files that it
	// references. images has the start of each digest, in the order of the images' names.
	programs, text string
	images         []string
	// system and project cover the real files that programs have read. They may be empty.
	system, project string
	// run is empty if the run's record was not available, and in the commands of earlier releases.
	run string
}

// sumsSyntax matches PROGRAMS-TEXT[-IMAGE…][+SYSTEM[-PROJECT]][@RUN].
var sumsSyntax = regexp.MustCompile(`^(\w{8})-(\w{8})((?:-\w{8})*)(?:\+(\w{8})(?:-(\w{8}))?)?(?:@(\w{8}))?$`)

// ParseSums parses the result of Sums.String.
func ParseSums(text string) (*Sums, error) {
	m := sumsSyntax.FindStringSubmatch(text)
	if m == nil {
		return nil, fmt.Errorf("invalid checksums %q; copy them from the command that the failed run has printed", text)
	}
	return &Sums{programs: m[1], text: m[2], images: strings.Split(m[3], "-")[1:], system: m[4], project: m[5], run: m[6]}, nil
}

// String returns, for example, "1f0c22ab-90aa417d@5be01c77".
func (s *Sums) String() string {
	text := strings.Join(append([]string{s.programs, s.text}, s.images...), "-")
	if s.system != "" {
		text += "+" + s.system
	}
	if s.project != "" {
		text += "-" + s.project
	}
	if s.run != "" {
		text += "@" + s.run
	}
	return text
}

// Sums returns the checksums of a suite and its run, which may be nil. Call it after Prepare or
// Simulate.
func (s *Simulator) Sums(of *suite.Suite, run *record.Run) (*Sums, error) {
	sums, err := s.inputSums(of)
	if err != nil || run == nil {
		return sums, err
	}
	// A replay's record has unmasked secrets, so mask them as in the original run.
	sums.run = run.Checksum(of.Program.SecretsToMask(of.Sources).Mask)
	if len(run.RealFiles) > 0 {
		system, project := splitRealFiles(run)
		sums.system = fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, system)))
		sums.project = fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, project)))
	}
	return sums, nil
}

// splitRealFiles divides run.RealFiles into the copies from "files" and "mount" lines, and all others.
func splitRealFiles(run *record.Run) (system, project map[string]string) {
	system, project = map[string]string{}, map[string]string{}
	for file, sum := range run.RealFiles {
		if name, isCopy := strings.CutPrefix(file, sim.DataDir+"/"); isCopy || !strings.HasPrefix(file, "/") {
			project[name] = sum
		} else {
			system[file] = sum
		}
	}
	return system, project
}

// inputSums returns the checksums that are known before a run.
func (s *Simulator) inputSums(of *suite.Suite) (*Sums, error) {
	programs, text := sha256.New(), sha256.New()
	text.Write(bytes.Join(of.Sources, []byte{0}))
	spec := &sim.Spec{Engine: s.EngineFor(of)}
	s.mapPaths(spec, of)
	if spec.Unmodified != nil {
		spec.Unmodified.Images = nil // they have their own checksums
	}
	programs.Write([]byte(spec.Unmodified.Layout()))
	own, err := s.ownFile(spec)
	errs := []error{err, addProgram(programs, own)}
	s.opening.Lock()
	defer s.opening.Unlock()
	for _, f := range spec.Named {
		if f.Program {
			errs = append(errs, addProgram(programs, s.programs[f.From]))
			continue
		}
		files, err := appendFiles(nil, f)
		for _, file := range files {
			text.Write(file.Data)
		}
		errs = append(errs, err)
	}
	sums := &Sums{programs: fmt.Sprintf("%.4x", programs.Sum(nil)), text: fmt.Sprintf("%.4x", text.Sum(nil))}
	digests := s.imageDigests(of)
	for _, name := range slices.Sorted(maps.Keys(digests)) {
		sums.images = append(sums.images, fmt.Sprintf("%.8s", strings.TrimPrefix(digests[name], "sha256:")))
	}
	return sums, errors.Join(errs...)
}

func addProgram(sum hash.Hash, path string) error {
	id, err := gobuild.ProgramID(path)
	sum.Write([]byte(id))
	return err
}

// ErrOtherRun is returned if a run differs from the original, although its inputs are the same.
var ErrOtherRun = errors.New("this run differs from the original, although its programs and files are the same; " +
	`the processor or the environment may differ, or a program is not deterministic, which "run --verify" checks`)

// CheckSums returns nil if the run's checksum matches want, even if inputs have changed. Otherwise,
// its error names the inputs that have changed, or is ErrOtherRun. If run is nil, or want has no
// checksum of a run, it compares only the inputs.
func (s *Simulator) CheckSums(want *Sums, of *suite.Suite, run *record.Run) error {
	got, err := s.Sums(of, run)
	if err != nil {
		return err
	}
	hasBothRuns := want.run != "" && got.run != ""
	changed := append(s.changedInputs(want, got, of), changedRealFiles(want, got, run)...)
	switch {
	case hasBothRuns && want.run == got.run:
		return nil
	case len(changed) > 0:
		return fmt.Errorf("changed since the original run: %s; rerun the suite to get a new command", strings.Join(changed, ", "))
	case hasBothRuns:
		return ErrOtherRun
	}
	return nil
}

// changedInputs names the programs, the suite and the images whose checksums differ.
func (s *Simulator) changedInputs(then, now *Sums, of *suite.Suite) (changed []string) {
	if then.programs != now.programs {
		changed = append(changed, strings.Join(append([]string{"this program"}, slices.Compact(of.Programs())...), " or "))
	}
	sameImageCount := len(then.images) == len(now.images)
	if then.text != now.text || !sameImageCount {
		name := of.File
		if slices.Contains(of.Needs, suite.CanFiles) {
			name += " or a file it references"
		}
		changed = append(changed, name)
	}
	for i, name := range slices.Sorted(maps.Keys(s.imageDigests(of))) {
		if sameImageCount && then.images[i] != now.images[i] {
			changed = append(changed, "the image "+name)
		}
	}
	return changed
}

// changedRealFiles names the kinds of real files whose checksums differ. run may be nil.
func changedRealFiles(then, now *Sums, run *record.Run) (changed []string) {
	if run == nil {
		return nil
	}
	if then.project != "" && then.project != now.project {
		const shown = 5
		text := "the project's files that the run reads"
		if _, project := splitRealFiles(run); len(project) > 0 {
			text += " (" + phrase.Clean(phrase.JoinFirst(slices.Sorted(maps.Keys(project)), shown, ", ")) + ")"
		}
		changed = append(changed, text)
	}
	if then.system != "" && then.system != now.system {
		changed = append(changed, `an unmodified program or a file that it reads (compare "real_files" in the run.json of both runs)`)
	}
	return changed
}
