#include "textflag.h"

// func lines(p unsafe.Pointer, size uintptr)
//
// The loop count depends on size alone, not on alignment, so its branch is predictable.
TEXT ·lines(SB), NOSPLIT, $0-16
	MOVQ       p+0(FP), AX
	MOVQ       size+8(FP), BX
	ADDQ       AX, BX
	PREFETCHT0 -1(BX)

next:
	PREFETCHT0 (AX)
	ADDQ       $64, AX
	CMPQ       AX, BX
	JB         next
	RET
