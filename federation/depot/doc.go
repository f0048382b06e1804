// SPDX-License-Identifier: Apache-2.0

// Package depot is the former name of federation/remotereplica. It has only aliases, for programs that were written for it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package depot
