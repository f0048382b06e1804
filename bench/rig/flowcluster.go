// SPDX-License-Identifier: Apache-2.0

// This file submits a Go program to a cluster.

package rig

import (
	"context"
)

// SubmitProgram runs "gust submit" with one more environment variable, given as NAME=VALUE.
func (c *Cluster) SubmitProgram(ctx context.Context, program, variable string, flags ...string) error {
	return c.client(ctx, c.site.Home, append([]string{"env", variable, c.site.Gust, "submit", program}, flags...))
}
