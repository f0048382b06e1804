// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package localstate

import (
	"time"

	"go.uber.org/zap"
)

// NewWithSpare is a former name.
//
// Deprecated: Use [NewWithBackup].
func NewWithSpare(dir string, now func() time.Time, logger *zap.Logger) *Store {
	return NewWithBackup(dir, now, logger)
}

// SpareSuffix is a former name.
//
// Deprecated: Use [BackupSuffix].
const SpareSuffix = BackupSuffix
