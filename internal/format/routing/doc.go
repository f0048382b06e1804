// SPDX-License-Identifier: Apache-2.0

// Package routing describes how a bolt's input is divided among its tasks, and decides whether its keyed state fits another division.
//
// Nimbus stores the description with each state. Only names can be compared, so the rules accept what ordinary edits do to a topology
// without moving a key: a renamed source, stream or field, and an input that is added or removed.
package routing
