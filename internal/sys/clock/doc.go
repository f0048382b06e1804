// SPDX-License-Identifier: Apache-2.0

// Package clock provides a wait that ends with its context, and the rule by which timeouts ignore a pause of this process.
// It has no clock that tests can set. Parts that decide by time take the time as a value instead.
//
// It stands for no Storm class. Everything above the pure packages may call it.
package clock
