package command

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file shortens Go's stack traces to the user's code. The results have no addresses and no
// numbers of goroutines, so that they are the same in each run of a seed.

const (
	framesShown = 12 // of one goroutine
	waitsShown  = 6  // different stacks
)

// stackFrame is one call in a stack trace.
type stackFrame struct{ function, fileLine string }

func (f stackFrame) String() string {
	return f.fileLine + "  " + f.function[strings.LastIndex(f.function, "/")+1:]
}

// ownModule is the path of peerlab's module.
var ownModule = strings.TrimSuffix(reflect.TypeFor[stackFrame]().PkgPath(), "/internal/command")

var mainModule = sync.OnceValue(func() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info.Main.Path
	}
	return ""
})

// in reports whether the function belongs to one of these packages, or to a package below them.
func (f stackFrame) in(paths ...string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		return strings.HasPrefix(f.function, path+".") || strings.HasPrefix(f.function, path+"/")
	})
}

// isUserCode reports whether the frame belongs neither to Go, nor to peerlab, nor to a library.
func (f stackFrame) isUserCode() bool { return f.isUserCodeIn(mainModule()) }

// isUserCodeIn is like isUserCode, for a program with this main module. Libraries are recognized by
// the version in the paths of their files.
func (f stackFrame) isUserCodeIn(module string) bool {
	if f.in(ownModule) {
		return f.in(ownModule+"/examples", ownModule+"/cmd", ownModule+"/integration")
	}
	host, _, nested := strings.Cut(f.function, "/")
	outsideStandardLibrary := nested && strings.Contains(host, ".")
	hasVersion := strings.Contains(f.fileLine, "@v")
	return f.in("main", module) || outsideStandardLibrary && !hasVersion
}

// UsersCall returns the innermost call of the user's code in a result of runtime.Callers, or false if it has none.
// The function has no import path, and place is FILE:LINE.
func UsersCall(calls []uintptr) (function, place string, found bool) {
	for frames, more := runtime.CallersFrames(calls), true; more; {
		var next runtime.Frame
		next, more = frames.Next()
		if f := (stackFrame{next.Function, next.File}); next.Function != "" && f.isUserCode() {
			return path.Base(next.Function), fmt.Sprintf("%s:%d", next.File, next.Line), true
		}
	}
	return "", "", false
}

// UsersLine is like UsersCall, for the stack of another program, whose main module is module. calls
// has one call on each line, such as "main.f at main.go:7".
func UsersLine(calls, module string) (function, place string, found bool) {
	for line := range strings.SplitSeq(calls, "\n") {
		function, place, _ = strings.Cut(line, " at ")
		if from, to := strings.Index(function, "["), strings.LastIndex(function, "]"); 0 <= from && from < to {
			function = function[:from+1] + "..." + function[to:] // as Go prints type arguments
		}
		if (stackFrame{function, place}).isUserCodeIn(module) {
			return path.Base(function), place, true
		}
	}
	return "", "", false
}

// framesOf parses the stack of one goroutine. Each call has two lines, such as "main.f(0x1)" and
// "\tmain.go:7 +0x1d".
func framesOf(stack string) (frames []stackFrame) {
	lines := strings.Split(stack, "\n")
	for i, line := range lines[1:] {
		call := lines[i] // the line before
		argsStart := strings.LastIndex(call, "(")
		fileLine, indented := strings.CutPrefix(line, "\t")
		if indented && argsStart > 0 && !strings.HasPrefix(call, "created by ") {
			fileLine, _, _ = strings.Cut(fileLine, " +0x")
			frames = append(frames, stackFrame{function: call[:argsStart], fileLine: fileLine})
		}
	}
	return frames
}

// userFrames trims frames at both ends, so that they begin and end in the user's code. The given
// packages count as the user's, too.
func userFrames(frames []stackFrame, packages ...string) []stackFrame {
	users := func(f stackFrame) bool { return f.isUserCode() || f.in(packages...) }
	for len(frames) > 0 && !users(frames[len(frames)-1]) {
		frames = frames[:len(frames)-1]
	}
	return frames[max(0, slices.IndexFunc(frames, users)):]
}

func showFrames(frames []stackFrame) []string {
	lines := phrase.Each(frames[:min(len(frames), framesShown)], stackFrame.String)
	if more := len(frames) - len(lines); more > 0 {
		lines = append(lines, "… and "+phrase.Counted(more, "more call"))
	}
	return lines
}

// PanicLines returns a line for each call in the stack of a recovered panic. They begin at the
// user's code, or at the panic if the stack has no such code.
func PanicLines(stack string) []string {
	frames := framesOf(stack)
	panicIndex := slices.IndexFunc(frames, func(f stackFrame) bool { return f.function == "panic" })
	frames = frames[panicIndex+1:] // all frames if none is the panic
	if users := userFrames(frames); len(users) > 0 {
		frames = users
	}
	return showFrames(frames)
}

// CallLines returns a line for each call in a stack. Unlike the stack, they have no IDs and addresses.
func CallLines(stack string) []string { return phrase.Each(framesOf(stack), stackFrame.String) }

// WaitLines describes where the user's goroutines are waiting. stacks is a dump of all goroutines,
// with the caller's first. Goroutines that run commands come first, and equal stacks appear once.
// The given packages count as the user's, too.
func WaitLines(stacks string, packages ...string) (lines []string) {
	type wait struct{ who, state, calls string }
	counts := map[wait]int{}
	all := strings.Split(stacks, "\n\n")
	// Each simulation runs in its own synctest bubble. Skip the goroutines of other simulations.
	_, ownBubble := stateOf(all[0])
	for _, stack := range all {
		frames := framesOf(stack)
		state, bubble := stateOf(stack)
		users := userFrames(frames, packages...)
		if len(users) == 0 || users[0].function == "main.main" || bubble != ownBubble {
			continue
		}
		w := wait{"goroutine", state, strings.Join(showFrames(users), "\n  ")}
		if frames[len(frames)-1].in(ownModule + "/internal/command") {
			w.who = "command"
		}
		counts[w]++
	}
	waits := slices.SortedFunc(maps.Keys(counts), func(a, b wait) int {
		return cmp.Or(cmp.Compare(a.who, b.who), cmp.Compare(a.calls, b.calls), cmp.Compare(a.state, b.state))
	})
	for i, w := range waits {
		if i == waitsShown {
			return append(lines, "… and "+phrase.Counted(len(waits)-i, "more stack"))
		}
		text := fmt.Sprintf("%s [%s] at\n  %s", phrase.Counted(counts[w], w.who), w.state, w.calls)
		lines = append(lines, strings.Split(text, "\n")...)
	}
	return lines
}

// StackLines describes up to two distinct stacks among the given ones. Unlike WaitLines, it also
// shows the calls that the user's code has made into libraries. Stacks with the user's code come
// first.
func StackLines(stacks []string) []string {
	var users, others []string
	for _, stack := range stacks {
		frames := slices.DeleteFunc(framesOf(stack), func(f stackFrame) bool { return f.in("runtime", "internal") })
		list := &others
		if first := slices.IndexFunc(frames, stackFrame.isUserCode); first >= 0 {
			list = &users
			from := max(0, first-framesShown/2) // keep some of the calls into libraries
			to := first + len(userFrames(frames))
			frames = frames[from:to]
		}
		state, _ := stateOf(stack)
		text := fmt.Sprintf("goroutine [%s] at\n  %s", state, strings.Join(showFrames(frames), "\n  "))
		if !slices.Contains(*list, text) {
			*list = append(*list, text)
		}
	}
	all := slices.Concat(users, others)
	return strings.Split(strings.Join(all[:min(len(all), 2)], "\n"), "\n")
}

// stateOf parses a line such as "goroutine 7 [select (durable), 2 minutes, synctest bubble 3]:".
// Labels of pprof may follow the bracket. A process may run several simulations, each in its own bubble.
func stateOf(stack string) (state, bubble string) {
	_, state, _ = strings.Cut(stack, "[")
	state, _, _ = strings.Cut(state, "]")
	_, bubble, _ = strings.Cut(state, "synctest bubble ")
	bubble, _, _ = strings.Cut(bubble, " ")
	state, _, _ = strings.Cut(state, ",")
	return strings.TrimSuffix(state, " (durable)"), bubble
}

// AllStacks returns the stacks of all goroutines, up to 16 MiB. It stops the process meanwhile.
func AllStacks() string {
	// most is the limit, and usual a guess at the size of one stack. Start with a large buffer,
	// because each attempt visits all goroutines, even if the buffer is full.
	const most, usual = 16 << 20, 2 << 10
	for size := min(256<<10+usual*runtime.NumGoroutine(), most); ; size = min(8*size, most) {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size || size == most {
			return string(buf[:n])
		}
	}
}

// StacksIn returns the stack of the caller, and those of all goroutines that are inside the given
// function.
func StacksIn(function any) string {
	name := runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name()
	all := strings.Split(AllStacks(), "\n\n")
	others := slices.DeleteFunc(all[1:], func(stack string) bool { return !strings.Contains(stack, "\n"+name+"(") })
	return strings.Join(append(all[:1], others...), "\n\n")
}
