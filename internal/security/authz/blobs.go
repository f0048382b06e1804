// SPDX-License-Identifier: Apache-2.0

// This file normalizes and evaluates the access lists of blobs, as Storm's BlobStoreAclHandler does.

package authz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/storm"
)

// The rights in the access list of a blob.
const (
	BlobRead  int32 = 1
	BlobWrite int32 = 2
	BlobAdmin int32 = 4
	BlobAll         = BlobRead | BlobWrite | BlobAdmin
)

// BlobRights returns the rights that an access list gives to a user, who is "" if not authenticated.
func BlobRights(acl []*storm.AccessControl, user string) (rights int32) {
	for _, entry := range acl {
		if entry != nil && (entry.Type == storm.AccessControlType_OTHER || entry.Type == storm.AccessControlType_USER && user != "" && entry.GetName() == user) {
			rights |= entry.Access
		}
	}
	return rights
}

// NormalizeBlobMeta returns the metadata to store when a user asks for meta, which may be nil. The user keeps at least the rights in
// keep, and a user entry without a name stands for that user. A blob of the unauthenticated user "" has no owner, so it gets an entry
// that gives everybody all rights. The error is an AuthorizationException.
func NormalizeBlobMeta(meta *storm.SettableBlobMeta, user string, keep int32) (*storm.SettableBlobMeta, error) {
	out := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{}}
	if meta == nil {
		meta = &storm.SettableBlobMeta{}
	}
	out.ReplicationFactor = meta.ReplicationFactor
	var nameless []*storm.AccessControl
	for _, asked := range meta.Acl {
		if asked == nil || asked.Type != storm.AccessControlType_USER && asked.Access == 0 {
			continue
		}
		entry := *asked
		switch {
		case entry.Access&^BlobAll != 0:
			return nil, denied(fmt.Sprintf("access %d of an access list entry has unknown bits", entry.Access))
		case user != "" && entry.Type == storm.AccessControlType_USER && entry.Name == nil:
			entry.Name = &user
			nameless = append(nameless, &entry)
		default:
			out.Acl = append(out.Acl, &entry)
		}
	}
	if user == "" {
		out.Acl = openToAll(out.Acl)
	} else {
		out.Acl = withOwner(out.Acl, nameless, user, keep)
	}
	named := map[string]bool{}
	for _, entry := range out.Acl {
		if entry.Type != storm.AccessControlType_USER {
			continue
		}
		if named[entry.GetName()] {
			return nil, denied(fmt.Sprintf("user %s can't appear more than once in the ACLs", entry.GetName()))
		}
		named[entry.GetName()] = true
	}
	return out, nil
}

func openToAll(acl []*storm.AccessControl) []*storm.AccessControl {
	if slices.ContainsFunc(acl, func(e *storm.AccessControl) bool {
		return e.Type == storm.AccessControlType_OTHER && e.Access == BlobAll
	}) {
		return acl
	}
	return append(acl, &storm.AccessControl{Type: storm.AccessControlType_OTHER, Access: BlobAll})
}

// withOwner gives the user's entry the rights in keep. If the list has none, the nameless entries or a new one take its place.
func withOwner(acl, nameless []*storm.AccessControl, user string, keep int32) []*storm.AccessControl {
	own := func(e *storm.AccessControl) bool {
		return e.Type == storm.AccessControlType_USER && e.GetName() == user
	}
	if !slices.ContainsFunc(acl, own) {
		if len(nameless) == 0 {
			nameless = []*storm.AccessControl{{Type: storm.AccessControlType_USER, Name: &user}}
		}
		acl = append(acl, nameless...)
	}
	for _, entry := range acl {
		if own(entry) {
			entry.Access |= keep
		}
	}
	return acl
}

// RightsText describes rights as Storm's messages do, for example "[READ WRITE ]".
func RightsText(rights int32) string {
	var names []string
	for i, name := range []string{"READ ", "WRITE ", "ADMIN "} {
		if rights&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return "[" + strings.Join(names, "") + "]"
}

func denied(text string) error { return &storm.AuthorizationException{Msg: text} }
