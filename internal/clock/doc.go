// SPDX-License-Identifier: Apache-2.0

// Package clock holds the one thing about time that many parts need and the standard library does not have: a wait that ends
// with its context. It is no clock that tests can set; parts that decide by time take the time as a value instead.
//
// It stands for no Storm class. Everything above the pure packages may call it.
package clock
