// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file finds the JSON records that package encoding/json would change or ignore without an error.

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// repairText takes the bytes that are not UTF-8 for Latin-1, which keeps different names apart, and returns the doubt about a text.
func repairText(data []byte) (repaired []byte, doubt error) {
	if utf8.Valid(data) {
		if hasHalfCharacter(data) {
			return data, errHalfCharacter
		}
		return data, nil
	}
	for len(data) > 0 {
		r, size := utf8.DecodeRune(data)
		if size == 1 {
			r = rune(data[0])
		}
		repaired = utf8.AppendRune(repaired, r)
		data = data[size:]
	}
	return repaired, errNotUTF8
}

// hasHalfCharacter reports whether a text has the escape of a surrogate without its partner.
func hasHalfCharacter(data []byte) bool {
	const length = len(`\ud83d`)
	escaped := func(text []byte) rune {
		if len(text) < length || text[0] != '\\' || text[1] != 'u' {
			return 0
		}
		n, _ := strconv.ParseUint(string(text[2:length]), 16, 16) // The decoder refuses other digits.
		return rune(n)
	}
	for i := bytes.IndexByte(data, '\\'); i >= 0; i = bytes.IndexByte(data, '\\') {
		data = data[i:]
		first := escaped(data)
		switch {
		case !utf16.IsSurrogate(first):
			data = data[min(2, len(data)):]
		case utf16.DecodeRune(first, escaped(data[length:])) == utf8.RuneError:
			return true
		default:
			data = data[2*length:]
		}
	}
	return false
}

// fits reports whether a record that has been decoded is an empty object, or has a member for one of the struct's fields.
func (f *jsonFormat[T]) fits(data []byte, value *T) bool {
	if !reflect.Indirect(reflect.ValueOf(value).Elem()).IsZero() {
		return true
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(data, &members) != nil || members == nil {
		return false
	}
	for name := range members {
		if f.hasMember(name) {
			return true
		}
	}
	return len(members) == 0
}

// decodeUnfit handles a record of which no member fits. If it is the envelope of Kafka Connect's JsonConverter, its payload is the record.
func (f *jsonFormat[T]) decodeUnfit(data []byte, value *T) error {
	if len(f.members) == 0 {
		return nil
	}
	payload := payloadOf(data)
	if payload == nil {
		return errNoMemberFits
	}
	payload, doubt := repairText(payload)
	var inner T
	if f.decodeSlowly(payload, &inner) != nil || string(payload) == "null" || !f.fits(payload, &inner) {
		return errNoMemberFits
	}
	*value = inner
	return doubt
}

// payloadOf returns the payload of Kafka Connect's envelope, or nil for any other record.
func payloadOf(data []byte) []byte {
	var envelope map[string]json.RawMessage
	if !bytes.Contains(data, []byte(`"schema"`)) || json.Unmarshal(data, &envelope) != nil {
		return nil
	}
	if len(envelope) != 2 || envelope["schema"] == nil {
		return nil
	}
	return envelope["payload"]
}

func isPayload(name string) bool { return strings.EqualFold(name, "payload") }

// withoutEnvelope unwraps a record that has a payload of its own, as the rows of an outbox table do. That field would fit the envelope.
// A struct that is meant to read the envelope is told apart by the inner record, which must fit its payload and another of its fields.
func (f *jsonFormat[T]) withoutEnvelope(data []byte) []byte {
	payload := payloadOf(data)
	var inner map[string]json.RawMessage
	if payload == nil || json.Unmarshal(payload, &inner) != nil {
		return data
	}
	names := slices.Collect(maps.Keys(inner))
	fitsOther := func(name string) bool { return !isPayload(name) && f.hasMember(name) }
	if slices.ContainsFunc(names, isPayload) && slices.ContainsFunc(names, fitsOther) {
		return payload
	}
	return data
}

func (f *jsonFormat[T]) hasMember(name string) bool {
	return slices.ContainsFunc(f.members, func(own string) bool { return strings.EqualFold(own, name) })
}
