// SPDX-License-Identifier: Apache-2.0

// Package keyed implements the operators that keep state for each key, and the exchange that brings records to them.
//
// A sender computes each record's key once, and collects the records of each key group in a batch of columns (batch.go, sender.go). For an
// aggregate, it first combines the records of each key and pane (combiner.go).
//
// There are two kinds of state. Tumbling and sliding windows, which include windowed joins, keep a hash table of accumulators for each
// pane, store it in large segments, and never look up a single key in the store (windows.go, panes.go, pages.go). Sessions, interval joins
// and process functions keep one entry for each key in a cache, and an agenda of the times at which keys are due (perkey.go, cache.go,
// agenda.go). layout.go describes what both kinds store.
package keyed
