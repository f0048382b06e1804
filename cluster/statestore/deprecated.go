// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package statestore

import (
	"github.com/gust-stream/gust/stateapi/replica"
)

// Word is a former name.
//
// Deprecated: Use [Removal.SetRecord].
func (r Removal) Word() replica.Word {
	return r.SetRecord()
}
