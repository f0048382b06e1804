// SPDX-License-Identifier: Apache-2.0

// Package handover decides how long a supervisor that has been told to stop waits for Nimbus to move its work away. It does no I/O.
// nimbus/internal/drain does the moving.
package handover
