// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on what a host remembers of supervisors, new states and transfers.

package statehost

import (
	"context"
	"errors"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// directory is a cluster state in which each supervisor's address is its id. It fails with err if that is set.
type directory struct {
	Cluster

	err error
}

func (d *directory) StatePeer(_ context.Context, id string) (statestore.Host, bool, error) {
	return statestore.Host{Addr: id}, true, d.err
}

func TestOnlyRecentAddressesAreRemembered(t *testing.T) {
	t.Parallel()
	d := &directory{}
	c := newControl(d, "self", nil)
	lookUp := func(id string) {
		if _, err := c.Addr(t.Context(), replica.Peer(id)); err != nil {
			t.Fatal(err)
		}
	}
	for i := range maxAddrs {
		lookUp(strconv.Itoa(i))
	}
	lookUp("0")
	lookUp("new")
	d.err = errors.New("unreachable")
	for id, want := range map[replica.Peer]bool{"0": true, "1": false, "2": true, "new": true} {
		if _, err := c.Addr(t.Context(), id); (err == nil) != want {
			t.Errorf("the address of %s is remembered: %t, want %t", id, err == nil, want)
		}
	}
}

func TestNewStatesAreBounded(t *testing.T) {
	t.Parallel()
	var h Host
	for range maxFresh + 1 {
		h.noteOpened(stateapi.Definition{}, shard.Opened{})
	}
	if len(h.fresh) != maxFresh {
		t.Errorf("%d new states are noted, want %d", len(h.fresh), maxFresh)
	}
}

func TestTransfersAreBounded(t *testing.T) {
	t.Parallel()
	var c calls
	for i := range maxTransfers + 1 {
		if _, err := c.add(transferID{id: strconv.Itoa(i)}, &transfer{}); (err == nil) != (i < maxTransfers) {
			t.Errorf("transfer %d: %v", i+1, err)
		}
	}
}
