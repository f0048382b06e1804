// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package blobstore

import (
	"context"
)

// MakeSpares is a former name.
//
// Deprecated: Use [Store.MakeBackupCopies].
func (s *Store) MakeSpares(ctx context.Context) (err error) {
	return s.MakeBackupCopies(ctx)
}
