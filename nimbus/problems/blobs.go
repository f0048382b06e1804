// SPDX-License-Identifier: Apache-2.0

// This file reports blobs that have too few replicas.

package problems

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/thrift/monitor"
)

// Blobs is the state of the replication of blobs between Nimbuses.
type Blobs struct {
	// Nimbuses counts those that are running.
	Nimbuses int
	// Lacking counts the blobs whose latest version this Nimbus has yet to fetch from a running one.
	Lacking int
	// Missing has the keys of the blobs whose latest version no running Nimbus has.
	Missing []string
	// Short counts the other blobs that a running Nimbus has lacked for too long, and Behind has the addresses of those Nimbuses.
	Short  int
	Behind []string
	// Conflicts lists the replicas that were replaced although they may be newer.
	Conflicts []BlobConflict
}

// BlobConflict is a file in which a Nimbus has kept its replica of a blob. Its name is the blob's key.
type BlobConflict struct{ Nimbus, File string }

// maxMissingKeys limits the keys that a problem names.
const maxMissingKeys = 3

func (l check) blobs() {
	b := l.Blobs
	if len(b.Missing) > 0 {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemBlobsMissing, Severity: monitor.Critical, What: "no running Nimbus has the latest version of " + count(len(b.Missing), "blob"),
			Why: "their holders are down or have lost their disks; among them: " + strings.Join(b.Missing[:min(len(b.Missing), maxMissingKeys)], ", "),
			Advice: "start the other Nimbuses; to give those versions up, upload each blob with storm blobstore create or remove it with " +
				"storm blobstore delete, and submit their topologies again",
		})
	}
	if len(b.Conflicts) > 0 {
		var files []string
		for _, c := range b.Conflicts[:min(len(b.Conflicts), maxMissingKeys)] {
			files = append(files, fmt.Sprintf("%.*s on %s", longestName, c.File, c.Nimbus))
		}
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemBlobsConflict, Severity: monitor.Critical, What: "the Nimbuses had different versions of a blob, and the older one may be in use",
			Why:    "the cluster state did not say which is newer, so the leader's is used; the others were kept, among them " + strings.Join(files, ", "),
			Advice: "if a file has the right version, upload it with storm blobstore update, or repeat its topology's last rebalance; then move it out of that directory",
		})
	}
	if b.Short > 0 {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemBlobsUnderReplicated, Severity: monitor.Warning, What: "not every Nimbus has " + count(b.Short, "blob"),
			Why:    "they have not reached " + strings.Join(b.Behind, ", "),
			Advice: "check the log and the disk of that Nimbus, and that the Nimbuses can reach each other on nimbus.thrift.port",
		})
	}
}

func (l check) topologyBlobs(t *Topology) {
	if t.BlobReplicas < t.MinBlobReplicas && t.Broken == "" {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemBlobsUnderReplicated, Severity: monitor.Warning, What: "the topology's blobs have " + count(t.BlobReplicas, "replica"),
			Why:    fmt.Sprintf("topology.min.replication.count is %d, and the number of running Nimbuses is %d", t.MinBlobReplicas, l.Blobs.Nimbuses),
			Advice: "start another Nimbus, which then fetches the blobs",
		})
	}
}
