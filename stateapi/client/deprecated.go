// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package client

// ErrAway is a former name.
//
// Deprecated: Use [ErrUnreachable].
var ErrAway = ErrUnreachable
