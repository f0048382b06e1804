// SPDX-License-Identifier: Apache-2.0

// This file tries a login out, for "gust doctor".

package kerberos

import "context"

// Check gets a ticket-granting ticket from a KDC with the keytab, or looks for a valid one in the ticket cache. It waits until ctx ends.
func (l *Login) Check(ctx context.Context) (err error) {
	defer contain(&err)
	cache, err := l.readCache()
	if err != nil {
		return err
	}
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
		return l.refreshGranting(ctx, cache)
	case <-ctx.Done():
		return ctx.Err()
	}
}
