#include "textflag.h"
#include "go_asm.h"

#define SYS_rt_sigprocmask 14
#define SYS_rt_sigreturn 15
#define SYS_sigaltstack 131

// BASE turns an address in a slot into that of its control block.
#define BASE(register) SHRQ $const_slotBits, register; SHLQ $const_slotBits, register

// The frame keeps BP, and Go expects nothing else of assembly.
//
// func enter(c *control)
TEXT ·enter(SB), NOSPLIT, $8-8
	MOVQ c+0(FP), R11
	CALL swap<>(SB)
	RET

// FS changes before SP here, and after it in leave. So the host never runs on the guest's stack.
TEXT swap<>(SB), NOSPLIT|NOFRAME, $0-0
	MOVQ      SP, control_hostSP(R11)
	RDFSBASEQ AX
	MOVQ      AX, control_hostFS(R11)
	MOVQ      control_fs(R11), AX
	WRFSBASEQ AX
	MOVQ      control_sp(R11), SP
	MOVQ      (control_args+0)(R11), DI
	MOVQ      (control_args+8)(R11), SI
	MOVQ      (control_args+16)(R11), DX
	RET

// leave returns from swap.
TEXT leave<>(SB), NOSPLIT|NOFRAME, $0-0
	RDFSBASEQ R11
	BASE(R11)
	MOVQ      SP, control_sp(R11)
	MOVQ      control_hostSP(R11), SP
	MOVQ      control_hostFS(R11), AX
	WRFSBASEQ AX
	CLD       // a signal may have stopped a backward copy
	RET

// resume continues a guest from the context at SP. Linux also restores the signal stack and the mask from
// there, so they must be those of this thread, and not of the one that had the signal.
TEXT resume<>(SB), NOSPLIT|NOFRAME, $0-0
	MOVQ SP, BX
	MOVL $SYS_sigaltstack, AX
	XORL DI, DI
	LEAQ context_stack(BX), SI
	SYSCALL
	MOVL $SYS_rt_sigprocmask, AX
	XORL SI, SI
	LEAQ context_mask(BX), DX
	MOVL $8, R10
	SYSCALL
	MOVL $SYS_rt_sigreturn, AX
	SYSCALL
	INT  $3

// onSignal is the real handler of all signals. DI is the signal, SI its details, and DX the context.
TEXT onSignal<>(SB), NOSPLIT|NOFRAME, $0-0
	LEAQ      ·hostHandlers(SB), R10
	MOVL      DI, DI
	MOVQ      (R10)(DI*8), R10
	RDFSBASEQ R8
	MOVQ      R8, AX
	SHRQ      $const_slotBits, AX
	SUBQ      $(const_firstAt>>const_slotBits), AX
	CMPQ      AX, $const_slotCount
	JCS       inGuest
	JMP       R10

inGuest:
	MOVQ R8, R9
	BASE(R9)
	CMPL signalInfo_code(SI), $0
	JLE  forHost                 // a process has sent it
	MOVQ $const_faults, AX
	BTQ  DI, AX
	JCS  stop

forHost:
	PUSHQ     R8
	PUSHQ     R9
	PUSHQ     DX
	MOVQ      control_hostFS(R9), AX
	WRFSBASEQ AX
	CALL      R10
	POPQ      DX
	POPQ      R9
	POPQ      R8
	WRFSBASEQ R8
	MOVQ      context_pc(DX), AX
	BASE(AX)
	CMPQ      AX, R9
	JEQ       stop
	RET       // it has interrupted this file, which is still using the control block

	// Copy the frame, which ends with the vector registers, and return into leave.
stop:
	LEAQ -8(DX), SI
	MOVQ context_vectors(DX), AX
	MOVL const_vectorsSizeAt(AX), CX
	ADDQ AX, CX
	SUBQ SI, CX
	MOVQ SI, control_frameFrom(R9)
	MOVQ CX, control_frameSize(R9)
	MOVQ SI, DI
	ANDQ $63, DI
	LEAQ control_frame(R9)(DI*1), DI
	REP; MOVSB
	LEAQ leave<>(SB), AX
	MOVQ AX, context_pc(DX)
	RET

// func findEntryPoints(to *entryPoints)
TEXT ·findEntryPoints(SB), NOSPLIT, $0-8
	MOVQ to+0(FP), DI
	LEAQ leave<>(SB), AX
	MOVQ AX, entryPoints_leave(DI)
	LEAQ resume<>(SB), AX
	MOVQ AX, entryPoints_resume(DI)
	LEAQ onSignal<>(SB), AX
	MOVQ AX, entryPoints_onSignal(DI)
	RET
