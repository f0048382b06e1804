// SPDX-License-Identifier: Apache-2.0

package credentials

import "context"

// These run one round of each loop, so that tests need not wait for timers.

func (m *Manager) RenewAllTokens(ctx context.Context) error { return m.renewAllTokens(ctx) }
func (m *Manager) Sweep(ctx context.Context) error          { return m.sweep(ctx) }
func (m *Manager) RunRenewers(ctx context.Context) error    { return m.runRenewers(ctx) }
