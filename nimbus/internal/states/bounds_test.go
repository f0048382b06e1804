// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the clients for supervisors.

package states

import (
	"strconv"
	"testing"
)

func TestClientsAreBounded(t *testing.T) {
	t.Parallel()
	s := New(Config{})
	for i := range maxClients + 1 {
		s.client(strconv.Itoa(i)) // A client dials only when it is called.
	}
	if len(s.clients) > maxClients {
		t.Errorf("%d clients are kept, want at most %d", len(s.clients), maxClients)
	}
}
