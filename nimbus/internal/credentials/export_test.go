// SPDX-License-Identifier: Apache-2.0

package credentials

import "context"

// These run one round of each loop, so that tests need not wait for timers.

func (k *Keeper) RenewAllTokens(ctx context.Context) error { return k.renewAllTokens(ctx) }
func (k *Keeper) Sweep(ctx context.Context) error          { return k.sweep(ctx) }
func (k *Keeper) RunRenewers(ctx context.Context) error    { return k.runRenewers(ctx) }
