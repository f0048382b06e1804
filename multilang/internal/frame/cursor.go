// SPDX-License-Identifier: Apache-2.0

package frame

// This file reads the values of a frame.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"unicode/utf8"
)

// maxDigits limits an integer to about the 4,300 decimal digits that codec allows, because reading takes quadratic time.
const maxDigits = 953

// ErrMalformed is a frame that does not follow the format.
var ErrMalformed = errors.New("malformed batch")

// Cursor reads one frame. After the first error, its methods return zero values and Err returns that error. No length that it
// returns exceeds the number of remaining bytes.
type Cursor struct {
	rest []byte
	err  error
}

// NewCursor returns a Cursor at the value of a frame.
func NewCursor(raw []byte) Cursor {
	if len(raw) < HeaderSize || raw[0] != marker || int64(binary.BigEndian.Uint32(raw[1:])) != int64(len(raw)-HeaderSize) {
		return Cursor{err: fmt.Errorf("%w: it has no valid header", ErrMalformed)}
	}
	return Cursor{rest: raw[HeaderSize:]}
}

// Err returns the first error.
func (c *Cursor) Err() error { return c.err }

// End returns the first error, or an error if bytes remain.
func (c *Cursor) End() error {
	if len(c.rest) > 0 {
		c.Fail("%d bytes follow its end", len(c.rest))
	}
	return c.err
}

// Fail records an error, unless there is one already.
func (c *Cursor) Fail(format string, args ...any) {
	if c.err == nil {
		c.rest, c.err = nil, fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
	}
}

// Peek returns the type code of the next value, or 0 at the end.
func (c *Cursor) Peek() byte {
	if len(c.rest) == 0 {
		return 0
	}
	return c.rest[0]
}

func (c *Cursor) take(n int) []byte {
	if n > len(c.rest) {
		c.Fail("it ends inside a value")
		return nil
	}
	taken := c.rest[:n]
	c.rest = c.rest[n:]
	return taken
}

// number reads a type code, which must be the given one, and the 32 bits after it.
func (c *Cursor) number(code byte) int32 {
	head := c.take(5)
	if head == nil {
		return 0
	}
	if head[0] != code {
		c.Fail("it has the type %q in place of %q", head[0], code)
		return 0
	}
	return int32(binary.LittleEndian.Uint32(head[1:]))
}

// Length enters a Tuple or a List, and returns the number of its elements.
func (c *Cursor) Length(code byte) int {
	n := int(c.number(code))
	if n < 0 || n > len(c.rest) {
		c.Fail("a length of %d with %d bytes left", n, len(c.rest))
		return 0
	}
	return n
}

// Bytes reads a bytes object. The result is a part of the frame.
func (c *Cursor) Bytes() []byte { return c.take(c.Length(Bytes)) }

// Text reads a string without checking its encoding. The result is a part of the frame.
func (c *Cursor) Text() []byte { return c.take(c.Length(codeText)) }

// None skips a None, and reports whether there was one.
func (c *Cursor) None() bool {
	if c.Peek() != codeNone {
		return false
	}
	c.take(1)
	return true
}

// Int reads an integer of up to 64 bits.
func (c *Cursor) Int() int64 {
	n, large := c.integer()
	if large != nil {
		c.Fail("an id of more than 64 bits")
	}
	return n
}

// integer reads an integer, and returns a big.Int only if it does not fit an int64.
func (c *Cursor) integer() (int64, *big.Int) {
	if c.Peek() != codeLong {
		return int64(c.number(codeInt)), nil
	}
	count, sign := int64(c.number(codeLong)), int64(1)
	if count < 0 {
		count, sign = -count, -1
	}
	if count > maxDigits {
		c.Fail("an integer of more than %d bits", maxDigits*digitBits)
		return 0, nil
	}
	digits := c.take(2 * int(count))
	var small int64
	var large *big.Int
	for at := len(digits) - 2; at >= 0; at -= 2 {
		digit := int64(binary.LittleEndian.Uint16(digits[at:]))
		if digit > digitMask {
			c.Fail("a digit of more than %d bits", digitBits)
			return 0, nil
		}
		if large == nil && small>>(63-digitBits) != 0 {
			large = big.NewInt(small)
		}
		if large != nil {
			large.Lsh(large, digitBits).Or(large, big.NewInt(digit))
		}
		small = small<<digitBits | digit
	}
	if large == nil {
		return sign * small, nil
	}
	if large.Mul(large, big.NewInt(sign)).IsInt64() {
		return large.Int64(), nil
	}
	return 0, large
}

// Scalar reads a value of a tuple, with the type that codec.Walker's Stock gives it.
func (c *Cursor) Scalar() any {
	switch code := c.Peek(); code {
	case codeText:
		return c.text()
	case codeInt, codeLong:
		n, large := c.integer()
		if large != nil {
			return large
		}
		if n == int64(int32(n)) {
			return int32(n)
		}
		return n
	case codeFloat:
		if raw := c.take(9); raw != nil {
			return math.Float64frombits(binary.LittleEndian.Uint64(raw[1:]))
		}
	case codeTrue, codeFalse:
		c.take(1)
		return code == codeTrue
	case codeNone:
		c.take(1)
	default:
		c.Fail("a value of the type %q", code)
	}
	return nil
}

func (c *Cursor) text() any {
	text := c.Text()
	if utf8.Valid(text) {
		return string(text)
	}
	plain, err := throughJSON(string(text)) // which keeps lone surrogates and joins pairs
	if err != nil {
		c.Fail("%v", err)
	}
	return plain
}
