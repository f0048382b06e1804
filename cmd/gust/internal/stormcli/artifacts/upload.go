// SPDX-License-Identifier: Apache-2.0

// This file decides whether a submit may share the blob of an artifact with other submits.

package artifacts

import (
	"strings"

	"github.com/google/uuid"
)

// UploadName returns the name from which Storm's client derives the key of the artifact's blob. Before Storm 3.1, the client reuses a blob
// with that key whatever it contains. The name is therefore unique if the blob could be another user's, or an older build of a snapshot.
func (a Artifact) UploadName(clusterHasUsers bool) string {
	if clusterHasUsers || strings.HasSuffix(a.Coordinates, "-SNAPSHOT") {
		return a.Coordinates + "-" + uuid.NewString()
	}
	return a.Coordinates
}
