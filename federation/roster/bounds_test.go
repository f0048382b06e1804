// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on invitations.

package roster

import (
	"testing"
	"time"
)

func TestInvitationsAreBoundedAndExpire(t *testing.T) {
	t.Parallel()
	now := time.Now()
	token := Token{Addresses: []string{"127.0.0.1:1"}, Expires: now.Add(time.Hour).UnixMilli()}
	var r Roster
	for range maxInvitations {
		if err := r.Invite(token, nil, now); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Invite(token, nil, now); err == nil {
		t.Errorf("invitation %d was accepted", maxInvitations+1)
	}
	if err := r.Invite(token, nil, now.Add(time.Hour)); err != nil || len(r.Invitations) != 1 {
		t.Errorf("%d invitations are kept after the others have expired: %v", len(r.Invitations), err)
	}
}
