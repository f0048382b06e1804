// SPDX-License-Identifier: Apache-2.0

// Package move is the call behind "gust move", which gust's Nimbus answers beside Storm's: take executors to another supervisor.
//
// What moves where is for package nimbus to say.
package move
