// SPDX-License-Identifier: Apache-2.0

package frame

import (
	"encoding/binary"
	"errors"
	"math"
	"math/big"
	"reflect"
	"testing"
)

func framed(body []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{marker}, uint32(len(body))), body...)
}

func TestScalarsComeBack(t *testing.T) {
	t.Parallel()
	huge := new(big.Int).Lsh(big.NewInt(-12345), 1000)
	for _, v := range []any{
		nil, true, false, "", "é", "\xed\xa0\x80", 0.5, math.Inf(-1), int32(0), int32(math.MinInt32), int64(math.MaxInt32 + 1),
		int64(1 << 60), int64(math.MaxInt64), int64(math.MinInt64), new(big.Int).SetUint64(1 << 63), huge,
	} {
		body, err := Append(nil, v)
		in := NewCursor(framed(body))
		if got := in.Scalar(); err != nil || in.End() != nil || !reflect.DeepEqual(got, v) {
			t.Errorf("%v came back as %v: %v, %v", v, got, err, in.Err())
		}
	}
}

func TestWhatJSONRefusesIsRefused(t *testing.T) {
	t.Parallel()
	circle := []any{nil}
	circle[0] = circle
	for i, v := range []any{"\xff", map[string]any{"\xff": 1}, struct{}{}, circle} {
		if _, err := Append(nil, v); err == nil {
			t.Errorf("value %d was written", i)
		}
	}
}

func TestMalformedValues(t *testing.T) {
	t.Parallel()
	for name, raw := range map[string][]byte{
		"no header":         []byte("N"),
		"wrong length":      append(framed([]byte("N")), 'N'),
		"empty":             framed(nil),
		"half a float":      framed([]byte("g1234")),
		"text of 2 GiB":     framed([]byte("u\xff\xff\xff\x7fabc")),
		"negative length":   framed([]byte("u\xff\xff\xff\xffabc")),
		"not UTF-8":         framed([]byte("u\x01\x00\x00\x00\xff")),
		"too many digits":   framed(append([]byte("l\x00\x10\x00\x00"), make([]byte, 2<<12)...)),
		"most negative":     framed([]byte("l\x00\x00\x00\x80")),
		"a digit too large": framed([]byte("l\x01\x00\x00\x00\xff\xff")),
		"a list":            framed([]byte("[\x00\x00\x00\x00")),
		"trailing bytes":    framed([]byte("NN")),
	} {
		in := NewCursor(raw)
		if in.Scalar(); !errors.Is(in.End(), ErrMalformed) {
			t.Errorf("%s: %v", name, in.Err())
		}
	}
}

// FuzzScalar checks that whatever is read can be written, and is then read as the same value.
func FuzzScalar(f *testing.F) {
	for _, seed := range []string{"N", "i\x01\x00\x00\x00", "l\xfb\xff\xff\xff\x00\x00\x00\x00\x00\x00\x00\x00\x08\x00", "u\x03\x00\x00\x00\xed\xa0\x80"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		in := NewCursor(framed(body))
		v := in.Scalar()
		if n, ok := v.(float64); in.End() != nil || ok && math.IsNaN(n) {
			return
		}
		again, err := Append(nil, v)
		in = NewCursor(framed(again))
		if got := in.Scalar(); err != nil || in.End() != nil || !reflect.DeepEqual(got, v) {
			t.Fatalf("%v came back as %v: %v, %v", v, got, err, in.Err())
		}
	})
}
