// SPDX-License-Identifier: Apache-2.0

// The access lists of blobs: their normalization to the form that Storm stores, and their enforcement.

package nimbus

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/storm"
)

// The bits of an access list.
const (
	accessRead  int32 = 1
	accessWrite int32 = 2
	accessAdmin int32 = 4
	accessAll         = accessRead | accessWrite | accessAdmin
)

// normalizeACL returns the access list to store for an unauthenticated caller. It drops empty entries for other users and refuses
// duplicate users. The blob has no owner, so it adds an entry that gives everybody full access. The requested entries stay, so
// that commands show the same list as with Storm.
func normalizeACL(meta *storm.SettableBlobMeta) (*storm.SettableBlobMeta, error) {
	out := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{}}
	if meta == nil {
		meta = out
	}
	out.ReplicationFactor = meta.ReplicationFactor
	users := map[string]bool{}
	everybody := false
	for _, entry := range meta.Acl {
		switch {
		case entry == nil:
			continue
		case entry.Access&^accessAll != 0:
			return nil, apierr.Denied(fmt.Sprintf("access %d of an access list entry has unknown bits", entry.Access))
		case entry.Type == storm.AccessControlType_USER:
			if users[entry.GetName()] {
				return nil, apierr.Denied(fmt.Sprintf("user %s can't appear more than once in the ACLs", entry.GetName()))
			}
			users[entry.GetName()] = true
		case entry.Access == 0:
			continue
		default:
			everybody = everybody || entry.Access == accessAll
		}
		out.Acl = append(out.Acl, entry)
	}
	if !everybody {
		out.Acl = append(out.Acl, &storm.AccessControl{Type: storm.AccessControlType_OTHER, Access: accessAll})
	}
	return out, nil
}

// mayBlob checks that a blob exists and, if access lists are enforced, that it grants the rights in bits. Callers are treated as
// anonymous, so only the entries for other users count.
func (n *Nimbus) mayBlob(ctx context.Context, key string, bits int32) error {
	if err := n.findBlob(ctx, key, bits == accessRead); err != nil {
		return err
	}
	if !n.cfg.EnforceACL {
		return nil
	}
	meta, err := n.blobs.Meta(ctx, key)
	if err != nil {
		return apierr.FromBlobStore(key, err)
	}
	for _, entry := range meta.Acl {
		if entry.Type == storm.AccessControlType_OTHER && entry.Access&bits == bits {
			return nil
		}
	}
	return apierr.Denied(fmt.Sprintf("the caller does not have access %d to blob %s", bits, key))
}

// findBlob checks that this Nimbus has a blob. The leader first fetches one that it lacks. Neither serves a version that another Nimbus
// has replaced. A standby serves only reads, and never says that a blob does not exist, because it may be behind.
func (n *Nimbus) findBlob(ctx context.Context, key string, reading bool) error {
	if err := n.election.CheckLoaded(); err != nil {
		if reading && n.blobsync.Holds(key) && n.blobs.Has(key) {
			return nil
		}
		return err
	}
	if err := blobstore.CheckKey(key); err != nil {
		return apierr.FromBlobStore(key, err)
	}
	err := n.blobsync.Ensure(ctx, key)
	switch {
	case n.blobs.Has(key) && reading:
		return n.blobsync.CheckLatest(ctx, key)
	case n.blobs.Has(key):
		return nil
	case err != nil:
		return apierr.Refuse("%s", err.Error()) // not the other Nimbus's exception
	default:
		return &storm.KeyNotFoundException{Msg: key}
	}
}
