// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package topology

import (
	"github.com/gust-stream/gust/thrift/storm"
)

// Copies is a former name.
//
// Deprecated: Use [Helpers].
type Copies = Helpers

// CopiesOf is a former name.
//
// Deprecated: Use [HelpersOf].
func CopiesOf(t *storm.StormTopology, id string) (Copies, bool) {
	return HelpersOf(t, id)
}

// CopiesSuffix is a former name.
//
// Deprecated: Use [HelpersSuffix].
const CopiesSuffix = HelpersSuffix

// CopyStream is a former name.
//
// Deprecated: Use [HelperStream].
const CopyStream = HelperStream

// OfCopies is a former name.
//
// Deprecated: Use [IsHelperStream].
func OfCopies(stream string) bool {
	return IsHelperStream(stream)
}
