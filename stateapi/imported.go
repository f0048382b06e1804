// SPDX-License-Identifier: Apache-2.0

// This file defines the encoder of a state that was imported from Redis.

package stateapi

import (
	"slices"
	"strings"
)

const importedPrefix = "imported from Redis; kryo "

// ImportedEncoder returns the Definition.Encoder of a state that Storm has written to Redis with a major version of Kryo. Redis does not
// record serializers or registrations, so the first Java bolt that opens the state replaces this encoder with its own.
func ImportedEncoder(kryo string) string { return importedPrefix + kryo }

// Imported reports whether the state still has an ImportedEncoder.
func (d *Definition) Imported() bool { return strings.HasPrefix(d.Encoder, importedPrefix) }

// Accepts reports whether a client with the given encoder may open the state.
func (d *Definition) Accepts(encoder string) bool {
	if encoder == d.Encoder || !d.Imported() {
		return encoder == d.Encoder
	}
	if kryo := KryoOf(encoder); kryo != "" {
		return kryo == KryoOf(d.Encoder) || kryo == "4" && KryoOf(d.Encoder) == "3" // an import cannot tell these two apart
	}
	// The Java provider tries "gust 1" first, and must be refused so that it turns to Kryo.
	return !slices.Contains([]string{"bytes", "json", DataflowEncoder, "gust 1"}, encoder)
}

// KryoOf returns the major version of Kryo that an encoder names, or "".
func KryoOf(encoder string) string {
	_, rest, _ := strings.Cut(encoder, "; kryo ")
	version, _, _ := strings.Cut(rest, ";")
	return version
}
