// SPDX-License-Identifier: Apache-2.0

//go:build !amd64

package jsontext

// This file is for processors without an implementation of their own.

// Special returns the index of the first byte from i on that is a quote, a backslash, a control character or not ASCII, or else len(data).
// i must be between 0 and len(data).
func Special(data []byte, i int) int { return specialInWords(data, i) }
