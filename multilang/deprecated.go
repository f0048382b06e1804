// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package multilang

// ErrSilent is a former name.
//
// Deprecated: Use [ErrUnresponsive].
var ErrSilent = ErrUnresponsive
