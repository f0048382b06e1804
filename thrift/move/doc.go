// SPDX-License-Identifier: Apache-2.0

// Package move defines the call behind "gust move", which migrates executors to another supervisor. Nimbus chooses the slots and
// carries the migration out. thrift/extension lists all of gust's calls and their error codes.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package move
