// SPDX-License-Identifier: Apache-2.0

// This file lets other commands ask a Go program for its topology.

package submit

import "context"

// Describe returns the topology of a Go program that runs on this machine.
func Describe(ctx context.Context, program string) (*Topology, error) {
	return readBinary(ctx, program)
}
