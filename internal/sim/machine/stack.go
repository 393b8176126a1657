package machine

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime/debug"
	"sort"
	"strings"

	"github.com/tetratelabs/wazero/api"
)

// Go's code for WebAssembly has no program counter that the host could read. But each call puts its
// return address on the goroutine's stack in linear memory, and the runtime's table of functions is in
// that memory, too. An address is the number of a function, followed by 16 bits for the place in it.

// stackOf returns the calls of the goroutine that runs, the innermost first, or "" if it finds none.
// The innermost function is missing if it has not called another one yet.
//
// The program may run meanwhile, and may even end and free its memory. So any read can fail.
func stackOf(module api.Module) (stack string) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { _ = recover() }()
	const (
		globalSP, globalG = 0, 2
		stackEnd, savedPC = 8, 64 // offsets in runtime.g
		attempts          = 100   // the stack may change while it is read
		frameMost         = 4096  // bytes in which to look for the first return address
	)
	all, _ := module.Memory().Read(0, module.Memory().Size())
	mem, table := view(all), findFunctions(all)
	for range attempts {
		sp := int(uint32(module.ExportedGlobal(globalName(globalSP)).Get()))
		g := int(uint32(module.ExportedGlobal(globalName(globalG)).Get()))
		end := mem.u64(g + stackEnd)
		// The latest call of the running function has left its return address below the stack pointer.
		for at := sp - 8; at < min(end, sp+frameMost); at += 8 {
			calls, ok := table.unwind(mem, at, end)
			if ok && len(calls) == 0 { // the goroutine is still in its first function
				return table.place(mem.u64(g + savedPC))
			}
			if ok {
				return strings.Join(calls, "\n")
			}
		}
	}
	return ""
}

// view reads a part of a program's memory.
type view []byte

func (v view) u32(at int) int { return int(binary.LittleEndian.Uint32(v[at:])) }
func (v view) u64(at int) int { return int(binary.LittleEndian.Uint64(v[at:])) }

func (v view) text(at int) string { return string(v[at : at+bytes.IndexByte(v[at:], 0)]) }

// functions has the parts of the table that runtime.pcHeader describes.
type functions struct {
	count                             int
	names, units, files, values, list view
}

// The offsets of fields in runtime._func.
const funcName, funcFrame, funcFile, funcLine, funcUnit = 4, 16, 20, 24, 32

// findFunctions panics if the memory has no table in the format of Go 1.20 and later.
func findFunctions(mem view) functions {
	at := bytes.Index(mem, []byte("\xf1\xff\xff\xff\x00\x00\x01\x08"))
	header := mem[at:] //nolint:gocritic // the panic for -1 is intended
	part := func(i int) view { return header[header.u64(32+8*i):] }
	return functions{header.u64(8), part(0), part(1), part(2), part(3), part(4)}
}

// find returns the runtime._func for an address, or nil.
func (t functions) find(pc int) view {
	i, ok := sort.Find(t.count, func(i int) int { return pc>>16 - t.list.u32(8*i) })
	if !ok {
		return nil
	}
	return t.list[t.list.u32(8*i+4):]
}

// value looks an address up in a table of its function, as runtime.pcvalue does. It returns -1 if the
// address is not in the table.
func (t functions) value(pc, field int) int {
	offset := t.find(pc).u32(field)
	steps, value := reader(t.values[offset:]), -1
	for end := 0; offset != 0; {
		change := steps.number()
		if change == 0 && end > 0 {
			break
		}
		value += change>>1 ^ -(change & 1)
		if end += steps.number(); pc&0xffff < end {
			return value
		}
	}
	return -1
}

// place returns the function, file and line of an address.
func (t functions) place(pc int) string {
	f := t.find(pc)
	file := t.files.text(t.units.u32(4 * (f.u32(funcUnit) + t.value(pc, funcFile))))
	return fmt.Sprintf("%s at %s:%d", t.names.text(f.u32(funcName)), file, t.value(pc, funcLine))
}

// unwind follows return addresses from at to the end of a stack, and returns the innermost calls. It
// returns false if they do not lead there, which means that at has no return address.
func (t functions) unwind(mem view, at, end int) (calls []string, ok bool) {
	const most, margin = 10, 64 // the stack begins a few words before its end
	var returns []int
	for at < end {
		pc := mem.u64(at)
		f := t.find(pc)
		if f == nil || pc&0xffff == 0 {
			break
		}
		if t.names.text(f.u32(funcName)) == "runtime.goexit" && end-at <= margin {
			for _, pc := range returns[:min(len(returns), most)] {
				calls = append(calls, t.place(pc-1))
			}
			return calls, true
		}
		frame := t.value(pc, funcFrame)
		if frame < 0 {
			break
		}
		returns, at = append(returns, pc), at+8+frame
	}
	return nil, false
}
