// SPDX-License-Identifier: Apache-2.0

// The ids of topologies.

package nimbus

import (
	"fmt"
	"time"
)

// newTopologyID returns the id of the n-th topology that this process has accepted.
func newTopologyID(name string, n int64, now time.Time) string {
	return fmt.Sprintf("%s-%d-%d", name, n, now.Unix())
}
