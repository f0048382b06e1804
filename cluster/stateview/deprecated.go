// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package stateview

import (
	"github.com/gust-stream/gust/stateapi/replica"
)

// Copies is a former name.
//
// Deprecated: Use [Replicas].
type Copies = Replicas

// CopiesOf is a former name.
//
// Deprecated: Use [ReplicasOf].
func CopiesOf(w *replica.Word) *Copies {
	return ReplicasOf(w)
}
