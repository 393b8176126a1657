//go:build peerlab_native

#include "textflag.h"

// See native_trap.go. The interrupted C function owns its registers, and 128 bytes below its stack.
TEXT ·nativeSleepInC(SB), NOSPLIT|NOFRAME, $0-0
	SUBQ $288, SP
	MOVQ R11, 24(SP)
	MOVQ BX, 32(SP)
	MOVQ AX, 40(SP)
	MOVQ CX, 48(SP)
	MOVQ DX, 56(SP)
	MOVQ SI, 64(SP)
	MOVQ DI, 72(SP)
	MOVQ R8, 80(SP)
	MOVQ R9, 88(SP)
	MOVQ R10, 96(SP)
	MOVQ BP, 104(SP)
	MOVQ R12, 112(SP)
	MOVQ R13, 120(SP)
	MOVQ R14, 128(SP)
	MOVQ R15, 136(SP)

	MOVQ $·nativeSleep<ABIInternal>(SB), AX
	MOVQ AX, 0(SP)
	LEAQ 24(SP), AX
	MOVQ AX, 8(SP)
	MOVQ $0, 16(SP)
	CALL ·cgocallback(SB)

	MOVQ 32(SP), BX
	MOVQ 40(SP), AX
	MOVQ 48(SP), CX
	MOVQ 56(SP), DX
	MOVQ 64(SP), SI
	MOVQ 72(SP), DI
	MOVQ 80(SP), R8
	MOVQ 88(SP), R9
	MOVQ 96(SP), R10
	MOVQ 104(SP), BP
	MOVQ 112(SP), R12
	MOVQ 120(SP), R13
	MOVQ 128(SP), R14
	MOVQ 136(SP), R15
	ADDQ $288, SP
	JMP  CX
