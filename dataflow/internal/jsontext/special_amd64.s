// SPDX-License-Identifier: Apache-2.0

// This file has the vector instructions.

#include "textflag.h"

DATA bytes<>+0(SB)/8, $0x2222222222222222
DATA bytes<>+8(SB)/8, $0x2222222222222222
DATA bytes<>+16(SB)/8, $0x5c5c5c5c5c5c5c5c
DATA bytes<>+24(SB)/8, $0x5c5c5c5c5c5c5c5c
DATA bytes<>+32(SB)/8, $0x2020202020202020
DATA bytes<>+40(SB)/8, $0x2020202020202020
GLOBL bytes<>(SB), RODATA|NOPTR, $48

// CLASSIFY sets a bit of BX for each special byte of the 16 at an index. As signed numbers, the bytes beyond ASCII are less than a space.
#define CLASSIFY(index) \
	MOVOU    (SI)(index*1), X0 \
	MOVOU    bytes<>+32(SB), X1 \
	MOVO     X0, X2 \
	PCMPGTB  X0, X1 \
	PCMPEQB  X3, X0 \
	PCMPEQB  X4, X2 \
	POR      X1, X0 \
	POR      X2, X0 \
	PMOVMSKB X0, BX

// func specialInVectors(data []byte, i int) int
TEXT ·specialInVectors(SB), NOSPLIT, $0-40
	MOVQ  data_base+0(FP), SI
	MOVQ  data_len+8(FP), DX
	MOVQ  i+24(FP), CX
	MOVOU bytes<>+0(SB), X3
	MOVOU bytes<>+16(SB), X4
	SUBQ  $16, DX

next:
	CMPQ  CX, DX
	JGT   last
	CLASSIFY(CX)
	TESTL BX, BX
	JNZ   found
	ADDQ  $16, CX
	JMP   next

last:
	// Fewer than 16 bytes are left, so this reads the last 16, and drops the bits of those before the index. Bit 16 stands for the end.
	CLASSIFY(DX)
	ORL  $0x10000, BX
	SUBQ DX, CX
	SHRL CX, BX
	ADDQ DX, CX

found:
	BSFL BX, BX
	ADDQ BX, CX
	MOVQ CX, ret+32(FP)
	RET
