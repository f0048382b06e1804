// SPDX-License-Identifier: Apache-2.0

// This file has the instruction that Go has no word for.

#include "textflag.h"

// func prefetch(header, block uintptr)
TEXT ·prefetch(SB), NOSPLIT, $0-16
	MOVQ       block+8(FP), AX
	MOVQ       header+0(FP), BX
	PREFETCHT0 (AX)
	PREFETCHT0 (BX)
	PREFETCHT0 64(AX)
	PREFETCHT0 128(AX)
	PREFETCHT0 192(AX)
	RET
