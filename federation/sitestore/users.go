// SPDX-License-Identifier: Apache-2.0

// This file records which user of its home site last submitted each multi-site topology. The records outlive the topologies.

package sitestore

import (
	"context"
	"net/url"

	"github.com/gust-stream/gust/internal/znode"
)

const homeUsersDir = "/gust-home-users"

func homeUserNode(home, name string) (string, error) {
	return znode.Child(homeUsersDir, url.QueryEscape(home)+"&"+url.QueryEscape(name))
}

// HomeUser returns the user who last submitted a topology of that name in the site home, or "" if none is recorded.
func (s *Store) HomeUser(ctx context.Context, home, name string) (string, error) {
	node, err := homeUserNode(home, name)
	if err != nil {
		return "", err
	}
	user, _, err := znode.ReadJSON[string](ctx, s.nodes, node)
	return user, err
}

// SetHomeUser records what HomeUser returns.
func (s *Store) SetHomeUser(ctx context.Context, home, name, user string) error {
	node, err := homeUserNode(home, name)
	if err != nil {
		return err
	}
	return znode.SetJSON(ctx, s.nodes, node, user)
}
