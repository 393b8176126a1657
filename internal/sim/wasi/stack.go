package wasi

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime/debug"
	"sort"
	"strings"

	"github.com/tetratelabs/wazero/api"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/wasm"
)

// This file reads the call stack of a simulated program from outside, for example to show where it
// loops. Go's code for WebAssembly has no program counter that the host could read. But each call
// puts its return address on the goroutine's stack in linear memory, and the runtime's table of
// functions is in that memory, too. The high bits of a return address are the number of a function,
// and the low bits are a resume point: the number of a place where that function can continue.

const resumePointMask = 1<<goabi.PlaceBits - 1

// Stack returns the calls of the goroutine that runs, the innermost first, or "" if it finds none.
// The innermost function is missing if it has not called another one yet.
//
// The program may run meanwhile, and may even end and free its memory. So any read can fail.
func (p *instance) Stack() (stack string) {
	module, ok := p.watched.Load().(api.Module)
	if !ok { // the process has not run yet
		return ""
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { _ = recover() }()
	const (
		attempts = 100  // the stack may change while it is read
		maxFrame = 4096 // bytes in which to look for the first return address
	)
	all, _ := module.Memory().Read(0, module.Memory().Size())
	mem, table := memoryView(all), functionsAt(all, findFunctions(all))
	for range attempts {
		sp := int(uint32(module.ExportedGlobal(wasm.GlobalName(goabi.GlobalSP)).Get()))
		g := int(uint32(module.ExportedGlobal(wasm.GlobalName(goabi.GlobalG)).Get()))
		end := mem.u64(g + goabi.StackEnd)
		// The latest call of the running function has left its return address below the stack
		// pointer. Try each word from there on, until one begins a chain of return addresses.
		for at := sp - goabi.ReturnAddress; at < min(end, sp+maxFrame); at += 8 {
			calls, ok := table.unwind(mem, at, end)
			if ok && len(calls) == 0 { // the goroutine is still in its first function
				return table.describePC(mem.u64(g + goabi.SavedPC))
			}
			if ok {
				return strings.Join(calls, "\n")
			}
		}
	}
	return ""
}

// memoryView reads a part of a program's memory.
type memoryView []byte

func (v memoryView) u32(at int) int { return int(binary.LittleEndian.Uint32(v[at:])) }
func (v memoryView) u64(at int) int { return int(binary.LittleEndian.Uint64(v[at:])) }

func (v memoryView) text(at int) string { return string(v[at : at+bytes.IndexByte(v[at:], 0)]) }

// number reads a varint, and moves v behind it.
func (v *memoryView) number() int {
	x, n := binary.Uvarint(*v)
	*v = (*v)[n:]
	return int(x)
}

// funcTable has the parts of the table that runtime.pcHeader describes.
type funcTable struct {
	count                             int
	names, units, files, values, list memoryView // funcnametab, cutab, filetab, pctab, functab
}

// findFunctions returns the address of the table, or -1 if the memory has none in the format of Go 1.20
// and later.
func findFunctions(mem memoryView) int { return bytes.Index(mem, []byte(goabi.TableMagic)) }

func functionsAt(mem memoryView, at int) funcTable {
	header := mem[at:]
	part := func(i int) memoryView { return header[header.u64(goabi.TableParts+8*i):] }
	return funcTable{
		count: header.u64(goabi.TableCount),
		names: part(0), units: part(1), files: part(2), values: part(3), list: part(4),
	}
}

// find returns the runtime._func for an address, or nil.
func (t funcTable) find(pc int) memoryView {
	// An entry of the list has two numbers of 4 bytes: a function, and the offset of its _func.
	const entrySize, offsetAt = 8, 4
	function := pc >> goabi.PlaceBits
	i, ok := sort.Find(t.count, func(i int) int { return function - t.list.u32(entrySize*i) })
	if !ok {
		return nil
	}
	offset := t.list.u32(entrySize*i + offsetAt)
	return t.list[offset:]
}

// value looks an address up in a table of its function, as runtime.pcvalue does. It returns -1 if the
// address is not in the table.
func (t funcTable) value(pc, field int) int {
	offset := t.find(pc).u32(field)
	if offset == 0 { // the function has no such table
		return -1
	}
	// Each step has a change of the value, and the number of resume points that have the new value.
	steps, value := t.values[offset:], -1
	for end := 0; ; {
		change := steps.number()
		if change == 0 && end > 0 {
			break
		}
		// The change is zigzag-encoded.
		value += change>>1 ^ -(change & 1)
		end += steps.number()
		if pc&resumePointMask < end {
			return value
		}
	}
	return -1
}

// describePC returns the function, file and line of an address.
func (t funcTable) describePC(pc int) string {
	return t.names.text(t.find(pc).u32(goabi.FuncName)) + " at " + t.line(pc)
}

// line returns the file and line of an address, such as "net/dial.go:12".
func (t funcTable) line(pc int) string {
	// A function numbers its files within its compilation unit. t.units has the offsets of their names.
	unitStart, fileInUnit := t.find(pc).u32(goabi.FuncUnit), t.value(pc, goabi.FuncFile)
	nameAt := t.units.u32(4 * (unitStart + fileInUnit))
	file := t.files.text(nameAt)
	return fmt.Sprintf("%s:%d", file, t.value(pc, goabi.FuncLine))
}

// unwind follows return addresses from at to the end of a stack, and returns the innermost calls. It
// returns false if they do not lead there, which means that at has no return address.
func (t funcTable) unwind(mem memoryView, at, end int) (calls []string, ok bool) {
	const maxCalls = 40
	const margin = 64 // the outermost frame is at most this many bytes below the end of the stack
	var returns []int
	for at < end {
		pc := mem.u64(at)
		f := t.find(pc)
		if f == nil || pc&resumePointMask == 0 {
			break
		}
		if t.names.text(f.u32(goabi.FuncName)) == goabi.Goexit && end-at <= margin {
			for _, pc := range returns[:min(len(returns), maxCalls)] {
				calls = append(calls, t.describePC(pc-1))
			}
			return calls, true
		}
		frame := t.value(pc, goabi.FuncFrame)
		if frame < 0 {
			break
		}
		returns, at = append(returns, pc), at+goabi.ReturnAddress+frame
	}
	return nil, false
}
