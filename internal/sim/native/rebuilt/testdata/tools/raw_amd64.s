#include "textflag.h"

TEXT ·raw(SB), NOSPLIT, $0-40
	MOVQ trap+0(FP), AX
	MOVQ a+8(FP), DI
	MOVQ b+16(FP), SI
	MOVQ c+24(FP), DX
	XORL R10, R10
	SYSCALL
	MOVQ AX, ret+32(FP)
	RET

TEXT ·oldTime(SB), NOSPLIT, $8-8
	XORL DI, DI
	MOVQ $0xffffffffff600400, AX
	CALL AX
	MOVQ AX, ret+0(FP)
	RET
