package wasi

import (
	"context"
	"encoding/binary"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"peerlab.example/peerlab/internal/sim/machine"
)

// NewRuntime returns a runtime with the host functions of a machine. cache is the directory for
// compiled programs.
func NewRuntime(ctx context.Context, cache string) (wazero.Runtime, error) {
	c, err := wazero.NewCompilationCacheWithDir(cache)
	if err != nil {
		return nil, err
	}
	r := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigCompiler().WithCompilationCache(c))
	wasi := r.NewHostModuleBuilder(wasi_snapshot_preview1.ModuleName)
	wasi_snapshot_preview1.NewFunctionExporter().ExportFunctions(wasi) // arguments, environment, exit
	export(wasi, timed(fileFunctions))
	export(wasi, timed(pathFunctions))
	export(wasi, map[string]hostFunction{
		"clock_time_get": {"iIi", (*instance).clockTimeGet},
		"random_get":     {"ii", (*instance).randomGet},
		"poll_oneoff":    {"iiii", (*instance).pollOneoff},
		"sock_shutdown":  {"ii", onSocket((*instance).sockShutdown, errnos[machine.ENOTCONN])},
	})
	if _, err := wasi.Instantiate(ctx); err != nil {
		return nil, err
	}
	own := r.NewHostModuleBuilder("machine")
	export(own, timed(socketFunctions))
	export(own, unixFunctions)
	export(own, runtimeFunctions)
	_, err = own.Instantiate(ctx)
	return r, err
}

type instanceKey struct{}

// hostFunction is a host function that guests import. It gets its parameters as a slice, and names
// them in its first line. A pointer is an offset in the guest's memory, and a string is a pointer
// and a size. The result has 32 bits, and is usually 0 or the number of an error. Further results
// go to a pointer named out.
type hostFunction struct {
	params string // a letter for each: i for 32 bits, I for 64
	do     func(*instance, []uint64) uint64
}

// export adds host functions to a module of wazero.
func export(b wazero.HostModuleBuilder, functions map[string]hostFunction) {
	for name, f := range functions {
		params := make([]api.ValueType, len(f.params))
		for i, c := range f.params {
			params[i] = map[rune]api.ValueType{'i': api.ValueTypeI32, 'I': api.ValueTypeI64}[c]
		}
		// A guest, the simulated program, advances a copy of the clock in its own memory, and
		// takeClock reads that back and clears it. random_get skips this. It does not need the
		// time, and it is also used to compile functions on demand, which must leave no trace in
		// the guest's memory.
		takesClock := name != "random_get"
		b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(ctx context.Context, _ api.Module, stack []uint64) {
			p := ctx.Value(instanceKey{}).(*instance)
			p.called = true
			for i, t := range params {
				if t == api.ValueTypeI32 {
					stack[i] = uint64(uint32(stack[i])) // wazero leaves garbage in the upper half
				}
			}
			if takesClock {
				p.takeClock()
			}
			stack[0] = f.do(p, stack)
			if err := p.refreshMappings(); err != nil {
				panic(err) // wazero ends the program with it
			}
		}), params, []api.ValueType{api.ValueTypeI32}).Export(name)
	}
}

// timed returns host functions that take virtual time. Output to the terminal takes none.
func timed(functions map[string]hostFunction) map[string]hostFunction {
	slower := map[string]hostFunction{}
	for name, f := range functions {
		writes, do := name == "fd_write", f.do
		f.do = func(p *instance, arg []uint64) uint64 {
			const stdout, stderr = 1, 2
			if fd := arg[0]; !writes || fd != stdout && fd != stderr {
				p.AdvanceTo(p.Now() + p.CallTime())
			}
			return do(p, arg)
		}
		slower[name] = f
	}
	return slower
}

// bytes returns a part of the guest's memory.
func (p *instance) bytes(at, size uint64) []byte {
	b, ok := p.module.Memory().Read(uint32(at), uint32(size))
	if !ok {
		panic("the guest passed a wrong address")
	}
	return b
}

func (p *instance) memory() []byte { return p.bytes(0, uint64(p.module.Memory().Size())) }

// put writes numbers of 64 bits to the guest's memory. It returns 0, which means success.
func (p *instance) put(at uint64, values ...uint64) uint64 {
	b := p.bytes(at, uint64(8*len(values)))
	for i, v := range values {
		binary.LittleEndian.PutUint64(b[8*i:], v)
	}
	return 0
}

// put32 is like put for one number of 32 bits. If there is an error, it only returns that.
func (p *instance) put32(at uint64, value int, errno machine.Errno) uint64 {
	if errno == 0 {
		binary.LittleEndian.PutUint32(p.bytes(at, 4), uint32(value))
	}
	return errnos[errno]
}
