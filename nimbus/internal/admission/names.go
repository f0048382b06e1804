// SPDX-License-Identifier: Apache-2.0

// The names and ids of topologies.

package admission

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/topology"
)

// TopologyID returns the id of the n-th topology that this process has accepted.
func TopologyID(name string, n int64, now time.Time) string {
	return fmt.Sprintf("%s-%d-%d", name, n, now.Unix())
}

// CheckName refuses a name that breaks Storm's rule or cannot be part of a blob key. Storm detects the latter only when it stores
// the topology, and then reports an internal error.
func CheckName(name string) error {
	if err := topology.CheckName(name); err != nil {
		return err
	}
	longest := model.CodeKey(TopologyID(name, math.MaxInt32, time.Unix(math.MaxInt32, 0)))
	if err := blobstore.CheckKey(longest); err != nil {
		return apierr.Invalid("Topology name '%s' is not valid. It is part of the names of blobs: %v", strings.ToValidUTF8(name, "?"), err)
	}
	return nil
}
