// SPDX-License-Identifier: Apache-2.0

// Credentials of running topologies. They go into the cluster state and leave only in a share, for a site that their submitter trusts.

package nimbus

import (
	"context"
	"fmt"
	"maps"

	"github.com/gust-stream/gust/thrift/storm"
)

// UploadNewCredentials adds credentials to those of a topology; its workers fetch them by themselves.
func (n *Nimbus) UploadNewCredentials(ctx context.Context, name string, creds *storm.Credentials) error {
	if err := n.ready(); err != nil {
		return err
	}
	t := n.bySiteName(name)
	if t == nil {
		return unknownName(name)
	}
	if owner := creds.GetTopoOwner(); owner != "" && owner != t.base.GetOwner() {
		return denied(fmt.Sprintf("credentials are for owner %s, but topology %s belongs to %s", owner, name, t.base.GetOwner()))
	}
	if err := t.checkShipping(creds); err != nil {
		return err
	}
	if err := n.addCredentials(ctx, t.id, creds.GetCreds()); err != nil {
		return err
	}
	return n.revise(ctx, func(other *topologyState) bool { return other.id == t.id })
}

func (n *Nimbus) addCredentials(ctx context.Context, id string, creds map[string]string) error {
	n.changing.Lock()
	defer n.changing.Unlock()
	old, err := n.cluster.Credentials(ctx, id)
	if err != nil {
		return err
	}
	next := &storm.Credentials{Creds: map[string]string{}}
	if old != nil {
		maps.Copy(next.Creds, old.Creds)
	}
	maps.Copy(next.Creds, creds)
	return n.cluster.SetCredentials(ctx, id, next)
}
