// SPDX-License-Identifier: Apache-2.0

// This file shows the values of gust's Java library.

package entrytext

import (
	"bytes"
	"errors"
	"slices"

	"github.com/gust-stream/gust/internal/state/javavalue"
)

// GustLimit returns the length to which the JSON for some stored bytes is cut. It leaves room for the names of classes and fields, and ends
// the repetition of shared objects.
func GustLimit(stored int) int { return 4<<10 + 16*stored }

// Parse decodes a Gust key or value as javavalue.DecodeKey does.
func (c Codec) Parse(data []byte) (any, error) {
	value, err := javavalue.DecodeKey(data, nil)
	if errors.Is(err, javavalue.ErrUnknownClass) && c.Classes != nil {
		return javavalue.DecodeKey(data, c.Classes())
	}
	return value, err
}

// Show returns a result of Parse, or a part of one, in about limit bytes at most.
func Show(value any, limit int) Decoded {
	text, whole := javavalue.JSON(value, limit)
	d := encode(Gust, text)
	d.Partial = !whole
	return d
}

// Finds reports whether a text stands for a key.
func (c Codec) Finds(text string, key []byte) bool {
	return slices.ContainsFunc(Keys(text, c), func(other []byte) bool { return bytes.Equal(other, key) })
}

func decodeGust(data []byte, c Codec, cut bool) Decoded {
	if value, err := c.Parse(data); err == nil || value != nil {
		return Show(value, GustLimit(len(data)))
	}
	if text, ok := javavalue.BeginningOfString(data); ok && cut {
		return encode(Gust, string(withoutSplitRune(text)))
	}
	return Decode(data, Codec{Format: Hex}, cut)
}
