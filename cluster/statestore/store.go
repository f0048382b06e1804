// SPDX-License-Identifier: Apache-2.0

// This file names the znodes of replication and creates the store.

package statestore

import "github.com/gust-stream/gust/internal/znode"

const (
	rootDir          = "/gust-copies"
	keyNode          = znode.KeyNode
	removedEpochNode = rootDir + "/after"   // the highest epoch that a removed state has had
	hostsDir         = rootDir + "/peers"   // an ephemeral child for each supervisor that accepts replicas
	recordsDir       = rootDir + "/words"   // a child for each task that has a state
	reportsDir       = rootDir + "/reports" // a child for each task and reporting supervisor
	notificationsDir = rootDir + "/letters" // a child for each supervisor, with its notifications as sequential children
	surveyNode       = rootDir + "/survey"  // the term for which supervisors are to compare their disks with the records
	claimsDir        = rootDir + "/claims"  // a child for each task and holder whose data the record does not account for
	removalsDir      = rootDir + "/removed" // a child for each task whose state was removed within the retention time
)

// Store reads and writes the znodes of keyed state. It caches nothing, and is safe for concurrent use.
type Store struct{ nodes znode.Conn }

// New returns the store that uses the session of a *cluster.State. It performs no I/O, and the store needs no closing.
func New(state znode.Session) *Store { return &Store{nodes: state.Nodes()} }
