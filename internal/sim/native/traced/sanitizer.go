//go:build linux && amd64

package traced

import (
	"bytes"
	"debug/elf"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// This file supports programs with sanitizers. The host watches for their reports, and gives those
// with shadow memory their own address layout.

// sanitizerKind says which sanitizers a program has.
type sanitizerKind int

const (
	noSanitizer     sanitizerKind = iota
	onlyUBSan                     // UndefinedBehaviorSanitizer
	shadowSanitizer               // AddressSanitizer or ThreadSanitizer, perhaps with UBSan
)

// sanitizerLayout fits between 0x5500… and 0x5680…, where ThreadSanitizer accepts a program's memory.
// AddressSanitizer has its heap at 0x5000… or 0x6000…, depending on its version.
var sanitizerLayout = addressLayout{
	programAt: 0x5500_0000_0000, loaderAt: 0x5501_0000_0000, heapAt: 0x5502_0000_0000, stackEnd: 0x55ff_ffff_0000,
	regionsAt: 0x5600_0000_0000, regionsEnd: 0x5680_0000_0000,
}

// The first line of a report has one of these titles.
const addressTitle, threadTitle = "ERROR: AddressSanitizer", "WARNING: ThreadSanitizer"

var (
	sanitizerLibrary = regexp.MustCompile(`\blib(clang_rt\.)?[at]san[.-]`)
	ubsanLibrary     = regexp.MustCompile(`\blib(clang_rt\.)?ubsan[._-]`)
	// ubsanFinding matches the first line of a report of UBSan, which is one call of write. The line
	// begins with a position in the source, or else in a binary.
	ubsanFinding = regexp.MustCompile(`^(.+:\d+|\(.+\)|<unknown>): runtime error: (.+)\n`)
	colorCode    = regexp.MustCompile(`\x1b\[\d*m`)
)

func (p *process) isSanitized() bool { return p.addressLayout == sanitizerLayout }

// chooseLayout finds the sanitizer of a new program, and sets its addresses.
func (p *process) chooseLayout(program *machine.File) {
	linked, known := p.kernel.sanitizers[program.RealPath()]
	if !known || isSimulated(program) {
		linked = linkedSanitizer(program.Inspect())
		p.kernel.sanitizers[program.RealPath()] = linked
	}
	preloads := func(v string) bool { return strings.HasPrefix(v, "LD_PRELOAD=") && sanitizerLibrary.MatchString(v) }
	p.sanitizer, p.addressLayout = linked, usualLayout
	p.NearAt, p.NearEnd, p.OnlyNear = 0, 0, false
	if linked == shadowSanitizer || slices.ContainsFunc(p.env, preloads) {
		p.sanitizer, p.addressLayout = shadowSanitizer, sanitizerLayout
		p.NearAt, p.NearEnd, p.OnlyNear = p.regionsAt, p.regionsEnd, true
	}
	p.heapEnd = p.heapAt
}

// linkedSanitizer returns the sanitizer whose library a program needs or contains.
func linkedSanitizer(program io.ReaderAt) sanitizerKind {
	f, err := elf.NewFile(program)
	if err != nil {
		return noSanitizer
	}
	libraries, _ := f.ImportedLibraries()
	// A sanitizer starts from .preinit_array, which few other programs have. Its symbols may be stripped.
	var constants []byte
	if section := f.Section(".rodata"); section != nil && f.SectionByType(elf.SHT_PREINIT_ARRAY) != nil {
		constants, _ = section.Data()
	}
	contains := func(text string) bool { return bytes.Contains(constants, []byte(text)) }
	switch {
	case slices.ContainsFunc(libraries, sanitizerLibrary.MatchString), contains(addressTitle), contains(threadTitle):
		return shadowSanitizer
	case slices.ContainsFunc(libraries, ubsanLibrary.MatchString), contains("UndefinedBehaviorSanitizer"):
		return onlyUBSan
	}
	return noSanitizer
}

// arrangeForSanitizer changes a new real process from usualLayout to sanitizerLayout.
func (t *thread) arrangeForSanitizer() {
	for _, call := range []realCall{reserve(t.stackGuardAt(), usualLayout.stackEnd), t.mapStack()} {
		t.abortOnRealError(native.ErrorOf(t.runRealCall(call)))
	}
	t.traceMemoryCalls() // guestFilter knows only the regions of usualLayout
}

// isShadow reports whether an area is among the terabytes in which a sanitizer describes the
// program's memory. They are too large to scan.
func (p *process) isShadow(a native.Area) bool {
	const from, to = 0x0100_0000_0000, 0x5000_0000_0000
	return p.isSanitized() && a.End > from && a.At < to
}

// shownEnv returns /proc/PID/environ, from which sanitizers read their options. It turns off
// LeakSanitizer, which needs ptrace. The user's options come later, and so take precedence.
func (p *process) shownEnv() []string {
	const name, noLeaks = "ASAN_OPTIONS=", "detect_leaks=0"
	if !p.isSanitized() {
		return p.env
	}
	env := slices.Clone(p.env)
	for i, variable := range env {
		if options, found := strings.CutPrefix(variable, name); found {
			env[i] = name + noLeaks + ":" + options
			return env
		}
	}
	return append(env, name+noLeaks)
}

// watchForReport collects a sanitizer's report from calls of write. Neither the output nor the exit
// code would do: a program may redirect the first, and be killed before the second.
func (t *thread) watchForReport() {
	const maxReport = 64 << 10
	at, size := t.args[1], t.args[2]
	if t.report != nil && t.reporter != t {
		return
	}
	text := make([]byte, min(size, maxReport))
	if t.ReadMemory(at, text) != 0 {
		return
	}
	if t.report == nil && !t.beginsReport(text) {
		t.watchForUBSan(text)
		return
	}
	t.report, t.reporter = append(t.report, text...), t
	const threadReportEnd = "==================\n" // also with print_summary=0
	if bytes.HasPrefix(text, []byte("SUMMARY: ")) || string(text) == threadReportEnd || len(t.report) >= maxReport {
		t.endReport()
		t.sleep(2 * maxTurnTime) // so the world stops before this thread exits
	}
}

// watchForUBSan passes on the finding if text begins a report of UBSan.
func (p *process) watchForUBSan(text []byte) {
	if !bytes.Contains(text, []byte(" runtime error: ")) { // much faster than the patterns
		return
	}
	if found := ubsanFinding.FindSubmatch(colorCode.ReplaceAll(text, nil)); found != nil {
		p.ReportUndefined(machine.UndefinedBehavior{Position: string(found[1]), Text: string(found[2])})
	}
}

// beginsReport reports whether text is the first line of a report about this process.
func (p *process) beginsReport(text []byte) bool {
	if bytes.HasPrefix(text, []byte(threadTitle)) {
		return bytes.HasSuffix(text, fmt.Appendf(nil, "(pid=%d)\n", p.PID()))
	}
	// ThreadSanitizer uses this form for a fatal signal.
	_, title, _ := bytes.Cut(text, fmt.Appendf(nil, "==%d==", p.PID()))
	return bytes.HasPrefix(title, []byte(addressTitle)) || bytes.HasPrefix(title, []byte("ERROR: ThreadSanitizer"))
}

// endReport passes on the report, if one has begun.
func (p *process) endReport() {
	if p.report != nil {
		p.ReportSanitizer(string(p.report))
		p.report = nil
	}
}
