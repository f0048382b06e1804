// SPDX-License-Identifier: Apache-2.0

// Package graph is the contract between the typed operators of package dataflow and the engine, which knows none of their types. A [Graph]
// lists stages and edges. For each task of a stage, the engine creates an [Operator] and gives it a [Context].
package graph
