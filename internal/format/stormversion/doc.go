// SPDX-License-Identifier: Apache-2.0

// Package stormversion compares Storm versions, and chooses the release that runs a topology's Java workers. Nimbus, the supervisors and
// the choice of engines all use it, so that they agree.
package stormversion
