// SPDX-License-Identifier: Apache-2.0

// This file reads and changes the roster's znode.

package roster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
)

const rosterNode = "/gust-peers"

// Read returns the stored roster, which is empty if there is none.
func Read(ctx context.Context, nodes znode.Conn) (Roster, error) {
	r, _, err := znode.ReadJSON[Roster](ctx, nodes, rosterNode)
	return r, err
}

// Update applies change to the stored roster. It calls change again if another write comes first, and writes nothing after an error or
// without a difference. A roster that cannot be decoded is never overwritten.
func Update(ctx context.Context, nodes znode.Conn, change func(*Roster) error) error {
	for {
		r, changes, err := znode.ReadJSON[Roster](ctx, nodes, rosterNode)
		if err != nil {
			return err
		}
		before, _ := json.Marshal(r) // It was decoded from JSON.
		if err := change(&r); err != nil {
			return err
		}
		if after, _ := json.Marshal(r); bytes.Equal(before, after) {
			return nil
		}
		err = write(ctx, nodes, r, changes)
		if !errors.Is(err, zk.ErrBadVersion) && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
	}
}

func write(ctx context.Context, nodes znode.Conn, r Roster, changes int32) error {
	data, err := znode.PackJSON(r)
	if err != nil {
		return err
	}
	if err := znode.CheckSize(rosterNode, len(data)); err != nil {
		return err
	}
	var request any = &zk.SetDataRequest{Path: nodes.Root() + rosterNode, Data: data, Version: changes - 1}
	if changes == 0 {
		request = &zk.CreateRequest{Path: nodes.Root() + rosterNode, Data: data, Acl: nodes.ACL()}
	}
	if err := nodes.Write(ctx, func() error { return nodes.Multi(request) }); err != nil {
		return fmt.Errorf("write %s: %w", rosterNode, err)
	}
	return nil
}
