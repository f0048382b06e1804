// SPDX-License-Identifier: Apache-2.0

// This file has the names under which the Java library opens its states.

package fieldstate

import "strings"

const (
	// Suffix follows a component's name in the name of the state that holds its fields.
	Suffix = "/fields"
	// Encoder is the encoder of that state.
	Encoder = "gust fields 1"
	// TridentInfix stands between a component's name and the id of one of its Trident states.
	TridentInfix = "/trident-"
	// TridentEncoder is the encoder of those states.
	TridentEncoder = "gust trident 1"
	// KeyValueEncoder is the encoder of a KeyValueState in the library's own format.
	KeyValueEncoder = "gust 1"
)

// OfLibrary reports whether a state with an encoder has the values and records of FORMAT.md.
func OfLibrary(encoder string) bool {
	return encoder == Encoder || encoder == TridentEncoder || encoder == KeyValueEncoder
}

// BoltOf returns the bolt whose fields or Trident state a state holds, and for any other state that state's name. A bolt's own name may end
// like such a state's, which only the encoder shows.
func BoltOf(state, encoder string) string {
	if end := strings.LastIndexByte(state, '/'); end > 0 && (encoder == Encoder || encoder == TridentEncoder) {
		return state[:end]
	}
	return state
}

// LikelyEncoder returns the encoder that a state's name suggests, or "". It is for callers that know only the name.
func LikelyEncoder(state string) string {
	switch part := state[max(strings.LastIndexByte(state, '/'), 0):]; {
	case part == Suffix:
		return Encoder
	case strings.HasPrefix(part, TridentInfix):
		return TridentEncoder
	}
	return ""
}
