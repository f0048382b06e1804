// SPDX-License-Identifier: Apache-2.0

//go:build live

package mesh

// This file has the largest case of idle connections.

import "testing"

func TestTenThousandIdleConnections(t *testing.T) {
	t.Parallel()
	floodWithIdleConnections(t, 10_000)
}
