// SPDX-License-Identifier: Apache-2.0

// This file names the requests that concern a state's time to live.

package wire

// The requests for a time to live.
const (
	SetTTL  Type = 11 // takes one step towards a time to live, or towards none
	Advance Type = 12 // makes a reading of the state's clock durable
)
