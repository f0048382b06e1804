// SPDX-License-Identifier: Apache-2.0

// This file keeps a name that has moved to package tuple.

package acker

import "github.com/gust-stream/gust/tuple"

// Choose has moved.
//
// Deprecated: Use [tuple.AckerIndex].
func Choose(root int64, n int) int { return tuple.AckerIndex(root, n) }
