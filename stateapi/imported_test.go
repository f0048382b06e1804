// SPDX-License-Identifier: Apache-2.0

// This file tests which encoders may open a state.

package stateapi

import "testing"

func TestOnlyAnImportedStateAcceptsAnotherEncoder(t *testing.T) {
	imported := ImportedEncoder("5")
	for _, c := range []struct {
		stored, client string
		want           bool
	}{
		{imported, "default; kryo 5", true},
		{imported, "default; kryo 5; topology.state.kryo.register [a.B]", true},
		{imported, "org.example.Serializer", true},
		{imported, "default; kryo 3", false},
		{imported, "json", false},
		{imported, "gust 1", false},
		{"default; kryo 5", "default; kryo 5", true},
		{"default; kryo 5", "default; kryo 5; topology.state.kryo.register [a.B]", false},
		{"default; kryo 5", imported, false},
	} {
		if d := (Definition{Encoder: c.stored}); d.Accepts(c.client) != c.want {
			t.Errorf("%q accepts %q: %t", c.stored, c.client, !c.want)
		}
	}
}
