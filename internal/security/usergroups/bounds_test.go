// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the cache of users' groups.

package usergroups

import (
	"context"
	"strconv"
	"testing"
	"time"
)

func TestTheCacheIsBoundedInSizeAndAge(t *testing.T) {
	t.Parallel()
	ended, cancel := context.WithCancel(t.Context())
	cancel() // The system is not asked, and nothing new is cached.
	for name, c := range map[string]struct {
		users, want int
		age         time.Duration
	}{
		"Fresh": {users: 1, want: 1},
		"Full":  {users: maxMembers},
		"Old":   {users: 1, age: 2 * time.Hour},
	} {
		g := &Mapping{keep: time.Hour, known: map[string][]string{}, since: time.Now().Add(-c.age)}
		for i := range c.users {
			g.known[strconv.Itoa(i)] = nil
		}
		g.Of(ended, "alice")
		if len(g.known) != c.want {
			t.Errorf("%s: %d users are cached, want %d", name, len(g.known), c.want)
		}
	}
}
