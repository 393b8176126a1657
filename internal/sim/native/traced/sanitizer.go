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

// This file supports programs with AddressSanitizer or ThreadSanitizer. They get their own address
// layout, and the host watches for their reports.

// sanitizerLayout fits between 0x5500… and 0x5680…, where ThreadSanitizer accepts a program's memory.
// AddressSanitizer has its heap at 0x5000… or 0x6000…, depending on its version.
var sanitizerLayout = addressLayout{
	programAt: 0x5500_0000_0000, loaderAt: 0x5501_0000_0000, heapAt: 0x5502_0000_0000, stackEnd: 0x55ff_ffff_0000,
	regionsAt: 0x5600_0000_0000, regionsEnd: 0x5680_0000_0000,
}

// The first line of a report has one of these titles.
const addressTitle, threadTitle = "ERROR: AddressSanitizer", "WARNING: ThreadSanitizer"

var sanitizerLibrary = regexp.MustCompile(`\blib(clang_rt\.)?[at]san[.-]`)

func (p *process) isSanitized() bool { return p.addressLayout == sanitizerLayout }

// chooseLayout sets the addresses for a new program.
func (p *process) chooseLayout(program *machine.File) {
	links, known := p.kernel.sanitizers[program.RealPath()]
	if !known || isSimulated(program) {
		links = linksSanitizer(program.Inspect())
		p.kernel.sanitizers[program.RealPath()] = links
	}
	preloads := func(v string) bool { return strings.HasPrefix(v, "LD_PRELOAD=") && sanitizerLibrary.MatchString(v) }
	p.addressLayout = usualLayout
	p.NearAt, p.NearEnd, p.OnlyNear = 0, 0, false
	if links || slices.ContainsFunc(p.env, preloads) {
		p.addressLayout = sanitizerLayout
		p.NearAt, p.NearEnd, p.OnlyNear = p.regionsAt, p.regionsEnd, true
	}
	p.heapEnd = p.heapAt
}

// linksSanitizer reports whether a program needs the library of a sanitizer, or contains it.
func linksSanitizer(program io.ReaderAt) bool {
	f, err := elf.NewFile(program)
	if err != nil {
		return false
	}
	if libraries, _ := f.ImportedLibraries(); slices.ContainsFunc(libraries, sanitizerLibrary.MatchString) {
		return true
	}
	// A sanitizer starts from .preinit_array, which few other programs have. Its symbols may be stripped.
	constants := f.Section(".rodata")
	if constants == nil || f.SectionByType(elf.SHT_PREINIT_ARRAY) == nil {
		return false
	}
	text, _ := constants.Data()
	return bytes.Contains(text, []byte(addressTitle)) || bytes.Contains(text, []byte(threadTitle))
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
	if t.ReadMemory(at, text) != 0 || t.report == nil && !t.beginsReport(text) {
		return
	}
	t.report, t.reporter = append(t.report, text...), t
	const threadReportEnd = "==================\n" // also with print_summary=0
	if bytes.HasPrefix(text, []byte("SUMMARY: ")) || string(text) == threadReportEnd || len(t.report) >= maxReport {
		t.endReport()
		t.sleep(2 * maxTurnTime) // so the world stops before this thread exits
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
