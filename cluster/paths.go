// SPDX-License-Identifier: Apache-2.0

// This file defines the znode paths below the root.

package cluster

import (
	"net/url"
	"strings"

	"github.com/gust-stream/gust/internal/znode"
)

// The children of the root that Storm's processes expect to exist.
const (
	assignmentsDir   = "/assignments"
	stormsDir        = "/storms"
	supervisorsDir   = "/supervisors"
	workerBeatsDir   = znode.WorkerBeatsDir
	errorsDir        = "/errors"
	blobstoreDir     = "/blobstore"
	blobSequencesDir = "/blobstoremaxkeysequencenumber"
	nimbusesDir      = "/nimbuses"
	logConfigsDir    = "/logconfigs"
	backpressureDir  = "/backpressure"
	credentialsDir   = "/credentials"
	profilerDir      = "/profilerconfigs"
	leaderLockDir    = "/leader-lock"
)

const lastErrorSuffix = "-last-error"

// roots returns the nodes that every Storm process makes when they are missing.
func roots() []string {
	return []string{
		assignmentsDir, stormsDir, supervisorsDir, workerBeatsDir, errorsDir, blobstoreDir, blobSequencesDir, nimbusesDir,
		logConfigsDir, backpressureDir, credentialsDir, profilerDir, leaderLockDir,
	}
}

// componentNode encodes a component id for a path like Java's URLEncoder, which differs from Go's encoding in two
// characters.
func componentNode(component string) string {
	return strings.NewReplacer("%2A", "*", "~", "%7E").Replace(url.QueryEscape(component))
}

func errorsPath(topologyID, component string) (string, error) {
	dir, err := znode.Child(errorsDir, topologyID)
	if err != nil {
		return "", err
	}
	return znode.Child(dir, componentNode(component))
}
