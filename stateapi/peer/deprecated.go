// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package peer

import (
	"go.uber.org/zap"
)

// Keeper is a former name.
//
// Deprecated: Use [ReplicaHost].
type Keeper = ReplicaHost

// NewKeeper is a former name.
//
// Deprecated: Use [NewReplicaHost].
func NewKeeper(dir string, log *zap.Logger) *Keeper {
	return NewReplicaHost(dir, log)
}
