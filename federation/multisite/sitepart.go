// SPDX-License-Identifier: Apache-2.0

// This file defines the site part that a home sends to a member, and the calls by which each gateway exchanges it with its Nimbus. It
// travels as files, so Thrift's frame size does not limit it.

package multisite

import (
	"encoding/json"
	"fmt"

	"github.com/gust-stream/gust/thrift/extension"
)

// These are the indexes in SitePart.Files of the serialized topology, its JAR and the first blob. The blobs that the topology names are in
// ascending order of their keys.
const (
	CodeFile = iota
	JarFile
	FirstBlob
)

// These limits bound what a home may send to a member as one site part.
const (
	// MaxBlobs is the number of blobs that a multi-site topology may name.
	MaxBlobs = 500
	// MaxText limits the bytes of a site part's JSON and of its serialized topology, and MaxFile the bytes of each of its other files.
	MaxText = 64 << 20
	MaxFile = 2 << 30
)

// SitePart is a topology as its home sends it to one member.
type SitePart struct {
	// Conf is the topology's conf without the home's own settings, such as its addresses and secrets (Shipped).
	Conf json.RawMessage `json:"conf"`
	// Plan is the topology's plan as the home has computed it. The member must compute the same plan, or the workers of the two sites would
	// not understand each other.
	Plan   Plan `json:"plan"`
	Active bool `json:"active"`
	// Judged means that the topology is a new version, and the home has not yet decided whether the update has succeeded. The member then
	// reports faults of its workers.
	Judged bool `json:"judged,omitempty"`
	// Versions is the topology's history of updates, and is empty if it has never been updated.
	Versions []Version `json:"versions,omitempty"`
	// Succession and Conversion tell the member how to take over the buffered tuples and the keyed states of earlier versions. It copies
	// both into its Record.
	Succession *Succession `json:"succession,omitempty"`
	Conversion *Conversion `json:"conversion,omitempty"`
	// Revision counts the home's changes to the topology's blobs and credentials (Record.Revision). Files and Credentials are at least as
	// new as that revision.
	Revision int64  `json:"revision"`
	Files    []File `json:"files"`
	// Digests has the SHA-256 of each file in hexadecimal, so that a member need not fetch a file that it already has. It is empty if the
	// home runs gust 0.5.0 or older.
	Digests []string `json:"digests,omitempty"`
	// User is the topology's owner in its home. It is "" if the submitter was not authenticated, or if the home runs gust 0.2.0 or older.
	User string `json:"user,omitempty"`
	// Credentials are sent only to a site that the submitter trusts.
	Credentials map[string]string `json:"credentials,omitempty"`
}

// File describes one file of a site part. Version is the version of its blob, which is the CRC-32C of the content and so is the same in
// every site.
type File struct {
	Size    int64 `json:"size"`
	Version int64 `json:"version"`
}

// Bytes returns the size of the conf and all files, or an error if the site part exceeds its limits.
func (s *SitePart) Bytes() (all int64, err error) {
	if len(s.Files) < FirstBlob || len(s.Files) > FirstBlob+MaxBlobs {
		return 0, fmt.Errorf("it has %d blobs, but at most %d can be sent to another site", len(s.Files)-FirstBlob, MaxBlobs)
	}
	for i, f := range s.Files {
		if f.Size < 0 || f.Size > MaxFile || i == CodeFile && f.Size > MaxText {
			return 0, fmt.Errorf("a file of %d bytes cannot be sent to another site", f.Size)
		}
		all += f.Size
	}
	return all + int64(len(s.Conf)), nil
}

// SitePartCall asks the home's Nimbus to prepare a site part for download.
func SitePartCall() extension.Method[Proved[Addressee], Parcel] {
	return extension.Bind[Proved[Addressee], Parcel](extension.PackSitePart)
}

// Addressee says which site part the home's Nimbus is to prepare: the topology's id, and the member that gets the part.
type Addressee struct {
	ID   string `json:"id"`
	Site string `json:"site"`
}

// Parcel tells the home's gateway where to download a prepared site part from its Nimbus. The part's JSON has Size bytes, and is read
// through the blob download whose id is Session. Its files are the blobs in Keys.
type Parcel struct {
	Session string   `json:"session"`
	Size    int64    `json:"size"`
	Keys    []string `json:"keys"`
}

// DeliveryCall asks a member's Nimbus to admit or update a site part. The answer has the sizes of the files that Nimbus still needs, by
// index, and is empty when it is done. Nimbus checks the site part before it asks for files, so a refusal costs no transfer of the JAR.
func DeliveryCall() extension.Method[Proved[Delivery], map[int]int64] {
	return extension.Bind[Proved[Delivery], map[int]int64](extension.DeliverSitePart)
}

// Delivery tells a member's Nimbus where in its inbox the gateway has uploaded a site part of the home Peer. Share is the part's JSON, and
// Files has the files that have arrived so far, by index.
type Delivery struct {
	Peer  string         `json:"peer"`
	ID    string         `json:"id"`
	Share string         `json:"share"`
	Files map[int]string `json:"files"`
	// Staged has the location of the site part's JSON if the version is only to be staged, and Share is then empty. An older Nimbus, which
	// does not know Staged, therefore refuses the delivery instead of running the version.
	Staged string `json:"staged,omitempty"`
	// Over ends the delivery. Nimbus then admits nothing, and only removes the uploaded files from its inbox.
	Over bool `json:"over,omitempty"`
}
