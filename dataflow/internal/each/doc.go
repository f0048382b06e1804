// SPDX-License-Identifier: Apache-2.0

// Package each calls a user's function for each record of a batch, which is the innermost loop of most operators.
package each
