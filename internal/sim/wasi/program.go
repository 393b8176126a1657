package wasi

import (
	"context"
	"fmt"
	goruntime "runtime"
	"sync"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"peerlab.example/peerlab/internal/sim/wasm"
)

// Compiling a large module with wazero is slow, so this file has two ways to compile less. First,
// functions that have never run are replaced by stubs. When a stub is called, its function is
// compiled as a small module of its own, a part. Second, versions of a program can share one
// compiled module, the core. A second module, the rest, then adds what differs in this version.
// Code in a core runs somewhat slower.

// Program is a compiled program, which any number of machines can run.
type Program struct {
	runtime wazero.Runtime
	source  *wasm.Module
	image   image

	mu    sync.Mutex
	code  compiledModules               // guarded by mu
	parts map[int]wazero.CompiledModule // guarded by mu; the functions that stubs have asked for
	cache *wasm.Cache                   // guarded by mu; may be nil
	since time.Time                     // guarded by mu; when coreTime began
}

// compiledModules has the compiled main module of a program. rest is set only if module is a core.
type compiledModules struct{ module, rest wazero.CompiledModule }

// coreTime is how long a program uses a shared core, before it is compiled on its own. By then, the
// slower code has cost about as much as compiling.
const coreTime = time.Minute

// Compile compiles a whole program from Go's linker. The program must not be stripped. The runtime
// must come from NewRuntime. The programs of a world may have different runtimes.
func Compile(ctx context.Context, r wazero.Runtime, program []byte) (*Program, error) {
	source, err := wasm.Parse(program)
	if err != nil {
		return nil, err
	}
	allCode := source.Code(nil) // without a Usage, no function becomes a stub
	return newProgram(ctx, r, source, source.With(allCode), nil)
}

// CompileCached is like Compile, but functions that earlier versions of the program have not used
// are compiled only at their first call. That changes nothing in a run. ownDir caches files for
// this version of the program, and sharedDir for all its versions.
func CompileCached(ctx context.Context, r wazero.Runtime, program []byte, ownDir, sharedDir string) (*Program, error) {
	source, err := wasm.Parse(program)
	if err != nil {
		return nil, err
	}
	cache := wasm.OpenCache(source, ownDir, sharedDir)
	module, rest := cache.Module()
	p, err := newProgram(ctx, r, source, module, rest)
	// The cached core may be damaged, so try again without it.
	if err != nil && rest != nil && ctx.Err() == nil {
		cache.DeleteCore()
		module, rest = cache.Module()
		p, err = newProgram(ctx, r, source, module, rest)
	}
	if err != nil {
		return nil, err
	}
	p.cache, p.since = cache, time.Now()
	return p, nil
}

func newProgram(ctx context.Context, r wazero.Runtime, source *wasm.Module, module, rest []byte) (*Program, error) {
	p := &Program{runtime: r, source: source, parts: map[int]wazero.CompiledModule{}}
	var err error
	if p.code, err = p.compile(ctx, module, rest); err != nil {
		return nil, err
	}
	p.image, err = newImage(source.Memory())
	return p, err
}

func (p *Program) compile(ctx context.Context, module, rest []byte) (c compiledModules, err error) {
	const mostWorkers = 8 // each needs memory for the largest function
	ctx = experimental.WithCompilationWorkers(ctx, min(goruntime.GOMAXPROCS(0), mostWorkers))
	c.module, err = p.runtime.CompileModule(ctx, module)
	if err == nil && rest != nil {
		c.rest, err = p.runtime.CompileModule(ctx, rest)
	}
	useHugePages()
	return c, err
}

// Refresh compiles the program again if runs have needed many functions that were left out, or if a core
// has been in use for coreTime. If compiling fails, the program stays as it is. Call it before each run.
func (p *Program) Refresh(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cache == nil {
		return
	}
	if p.code.rest != nil && time.Since(p.since) >= coreTime {
		p.cache.DropCore()
		p.since = time.Now() // if compiling fails, the next try waits again
	} else if !p.cache.Stale() {
		return
	}
	module, rest := p.cache.Module()
	if c, err := p.compile(ctx, module, rest); err == nil {
		p.code = c
	}
}

func (p *Program) compiled() compiledModules {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.code
}

// part compiles a function that was left out.
func (p *Program) part(ctx context.Context, n int) (wazero.CompiledModule, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.parts[n] != nil {
		return p.parts[n], nil
	}
	name, module, err := p.source.Part(n)
	if err != nil {
		return nil, err
	}
	part, err := p.runtime.CompileModule(ctx, module)
	if err != nil { // if wazero could not write its cache, it now has the code in memory
		part, err = p.runtime.CompileModule(ctx, module)
	}
	if err != nil {
		return nil, fmt.Errorf("compile %s: %w; the simulation cache may be damaged", name, err)
	}
	p.parts[n] = part
	if p.cache != nil {
		p.cache.Add(name)
	}
	return part, nil
}

// withUsageRecording returns a context for an instance. When the instance closes, the cache records
// which functions have run, from the marks that they have left in its memory.
func (p *instance) withUsageRecording(ctx context.Context) context.Context {
	return experimental.WithCloseNotifier(ctx, experimental.CloseNotifyFunc(func(context.Context, uint32) {
		p.program.mu.Lock()
		defer p.program.mu.Unlock()
		if p.program.cache != nil && p.called {
			p.program.cache.Learn(p.memory())
		}
	}))
}

// load adds function n to a process, if it was left out of the program. See wasm.Usage.
func (p *instance) load(n int) {
	if p.parts[n] != nil {
		return
	}
	p.Unwatched(func() { // so that a slow compilation is not taken for an endless loop
		part, err := p.program.part(p.Context(), n)
		if err == nil {
			err = p.instantiatePart(n, part, p.module)
		}
		if err != nil {
			panic(err) // ends the process
		}
	})
}

// restKey is the key in instance.parts for compiledModules.rest.
const restKey = -1

// instantiatePart instantiates a part for an instance.
func (p *instance) instantiatePart(key int, part wazero.CompiledModule, to api.Module) (err error) {
	ctx := experimental.WithImportResolver(p.Context(), func(string) api.Module { return to })
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions()
	p.parts[key], err = p.program.runtime.InstantiateModule(ctx, part, config)
	return err
}

// unload closes the parts of a process that has ended.
func (p *instance) unload() {
	for _, part := range p.parts {
		if part != nil {
			_ = part.Close(p.Context())
		}
	}
	p.parts = nil
}
