// SPDX-License-Identifier: Apache-2.0

// Package depot is the former name of federation/remotereplica. It has only aliases, for programs that were written for it.
package depot
