// SPDX-License-Identifier: Apache-2.0

// This file has the names under which the Java library opens its states.

package fieldstate

const (
	// Suffix follows a component's name in the name of the state that holds its fields.
	Suffix = "/fields"
	// Encoder is the encoder of that state.
	Encoder = "gust fields 1"
	// TridentInfix stands between a component's name and the id of one of its Trident states.
	TridentInfix = "/trident-"
)
