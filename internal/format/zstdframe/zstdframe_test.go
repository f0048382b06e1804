// SPDX-License-Identifier: Apache-2.0

// This file tests the limits of the decoder.

package zstdframe_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/gust-stream/gust/internal/format/zstdframe"
	"github.com/gust-stream/gust/internal/format/zstdframe/zstdtest"
)

func TestLimitIsExactAndIndependentOfTheWindow(t *testing.T) {
	t.Parallel()
	d := zstdframe.Decoder{Limit: 1000}
	for _, zeros := range []int{998, 2 << 30} {
		if _, err := d.Decode(zstdtest.Frame([]byte("abc"), zeros)); !errors.Is(err, zstdframe.ErrTooLarge) {
			t.Errorf("%d zeros: %v, want ErrTooLarge", zeros, err)
		}
	}
	announced := []byte("\x28\xb5\x2f\xfd\x80\x58\x00\x00\x00\x80\x01\x00\x00") // a content size of 2 GiB
	if _, err := d.Decode(announced); !errors.Is(err, zstdframe.ErrTooLarge) {
		t.Errorf("2 GiB announced: %v, want ErrTooLarge", err)
	}
	plain, err := d.Decode(zstdtest.Frame([]byte("abc"), 997))
	if err != nil || !bytes.Equal(plain, append([]byte("abc"), make([]byte, 997)...)) {
		t.Errorf("a frame at the limit gives %d bytes and %v", len(plain), err)
	}
}

func TestTruncatedFrameIsAnError(t *testing.T) {
	t.Parallel()
	d, frame := zstdframe.Decoder{Limit: 1000}, zstdtest.Frame([]byte("abc"), 10)
	for n := 4; n < len(frame); n++ {
		if plain, err := d.Decode(frame[:n]); err == nil {
			t.Errorf("%d of %d bytes give %q", n, len(frame), plain)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(zstdtest.Frame([]byte("abc"), 10))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, data []byte) {
		d := zstdframe.Decoder{Limit: len(data)}
		if plain, _ := d.Decode(data); len(plain) > d.Limit {
			t.Errorf("%d bytes with a limit of %d", len(plain), d.Limit)
		}
		frame, err := zstdframe.Encode(data)
		if err != nil || !zstdframe.Is(frame) {
			t.Fatalf("encode gives % x, %v", frame, err)
		}
		if plain, err := d.Decode(frame); err != nil || !bytes.Equal(plain, data) {
			t.Errorf("round trip gives % x, %v", plain, err)
		}
	})
}
