// SPDX-License-Identifier: Apache-2.0

// This file names the formats, and derives them from a state's encoder.

package entrytext

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/javavalue"
)

// Format is a way in which bytes stand for a key or a value.
type Format string

// The formats. Auto chooses by the state's encoder, and guesses where that only says "bytes".
const (
	Auto    Format = "auto"
	Gust    Format = "gust"
	Kryo    Format = "kryo"
	JSON    Format = "json"
	Text    Format = "text"
	Hex     Format = "hex"
	Int64BE Format = "int64-be"
	Int64LE Format = "int64-le"
)

// FormatNames lists the formats for people.
const FormatNames = "auto, gust, kryo, json, text, hex, int64-be or int64-le"

// ParseFormat returns the format with a name. The empty name means Auto.
func ParseFormat(name string) (Format, error) {
	if name == "" {
		return Auto, nil
	}
	if !slices.Contains([]Format{Auto, Gust, Kryo, JSON, Text, Hex, Int64BE, Int64LE}, Format(name)) {
		return "", fmt.Errorf("%.40q is not a format; choose %s", name, FormatNames)
	}
	return Format(name), nil
}

// Codec says how the keys or the values of one state are written.
type Codec struct {
	Format Format
	// OldKryo is set for Kryo 3 and 4, which put a reference number before a string and write floating-point numbers differently.
	OldKryo bool
	// Classes, if not nil, returns the table of classes for Gust. It is called only for a value that needs it.
	Classes func() javavalue.Classes
}

// Codecs returns the codecs of a state's keys and values. A format other than Auto overrides the encoder.
//
// With Storm's serializers, the Java provider names its encoder "SERIALIZER; kryo N; ...", or "SERIALIZER to SERIALIZER; ..." if keys and values differ.
func Codecs(encoder string, keys, values Format) (key, value Codec) {
	serializers, rest, _ := strings.Cut(encoder, "; kryo ")
	ofKeys, ofValues, differ := strings.Cut(serializers, " to ")
	if !differ {
		ofValues = ofKeys
	}
	version, _, _ := strings.Cut(rest, ";")
	codec := func(serializer string, format Format) Codec {
		switch {
		case format != Auto:
		case fieldstate.OfLibrary(encoder):
			format = Gust
		case serializer == "json":
			format = JSON
		case serializer == "default", serializer == "imported from Redis", strings.HasPrefix(serializer, "default of "):
			format = Kryo
		}
		return Codec{Format: format, OldKryo: version == "3" || version == "4"}
	}
	return codec(ofKeys, keys), codec(ofValues, values)
}
