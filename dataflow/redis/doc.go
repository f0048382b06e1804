// SPDX-License-Identifier: Apache-2.0

// Package redis writes a dataflow's results to Redis at once, and deduplicates them there.
//
// Each result has an identity, which becomes its key. The first result with an identity is stored, and later ones have no effect, whether
// they come from a rollback or from the other replica of a dataflow with two. The output is therefore exactly once without waiting for
// checkpoints, provided that equal identities mean equal results and that Redis keeps its data.
package redis
