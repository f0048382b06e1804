// SPDX-License-Identifier: Apache-2.0

// Package copies is the former name of worker/internal/helpers. It has only aliases, for programs that were written for it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package copies
