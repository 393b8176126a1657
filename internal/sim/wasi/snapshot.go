package wasi

import (
	"context"
	"fmt"
	"maps"

	"github.com/tetratelabs/wazero/api"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/wasm"
)

// The linear memory and the global variables are the whole state of a program that waits in
// poll_oneoff, so a new instance can continue from a copy of them. See package goabi.

// snapshot is the state of a program that waits.
type snapshot struct {
	memory  image
	size    uint32 // of the memory
	globals [goabi.Globals]uint64
	users   int // the instances that will continue from it
}

func (p *instance) Fork(of *machine.Process) machine.Instance {
	c := &instance{Process: of, forkedState: p.forkedState, from: p.from}
	c.requestedSizes = maps.Clone(p.requestedSizes)
	if c.from == nil {
		c.from = p.snapshot()
	}
	c.from.users++
	return c
}

// Close frees the snapshot. Run has freed the rest.
func (p *instance) Close() {
	if s := p.from; s != nil {
		p.from = nil
		if s.users--; s.users == 0 {
			s.memory.close()
		}
	}
}

func (p *instance) snapshot() *snapshot {
	memory, err := newImage(p.memory())
	if err != nil {
		panic(fmt.Errorf("copy the memory of a process: %w", err))
	}
	s := &snapshot{memory: memory, size: p.module.Memory().Size()}
	for i := range s.globals {
		s.globals[i] = p.module.ExportedGlobal(wasm.GlobalName(i)).Get()
	}
	return s
}

// resumeFromSnapshot continues from a snapshot in a new instance that has its memory, and whose
// function _start has not run.
func (p *instance) resumeFromSnapshot(ctx context.Context) error {
	s, module, memory := p.from, p.module, p.module.Memory()
	// A page of WebAssembly has 64 KiB.
	memory.Grow((s.size - memory.Size()) >> 16)
	for i, value := range s.globals {
		module.ExportedGlobal(wasm.GlobalName(i)).(api.MutableGlobal).Set(value)
	}
	p.Close()
	// A copy that only measures its heap wakes at once. Any other continues the original's wait.
	if p.Usage.Weighs {
		p.beginHeapMeasurement()
	} else if !p.wait() {
		return nil
	}
	if err := p.refreshMappings(); err != nil {
		return err
	}
	// Finish the compiler's wrapper of poll_oneoff: store the result behind the four parameters, and
	// remove the return address from the stack. The loop finds that address below the stack pointer.
	sp := uint32(s.globals[goabi.GlobalSP])
	memory.WriteUint32Le(sp+goabi.PollResult, 0)
	module.ExportedGlobal(wasm.GlobalName(goabi.GlobalSP)).(api.MutableGlobal).Set(uint64(sp + goabi.ReturnAddress))
	_, err := module.ExportedFunction(goabi.ResumeLoop).Call(ctx)
	return err
}
