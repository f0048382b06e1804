// SPDX-License-Identifier: Apache-2.0

// This file defines the site part that a home sends to a member, and the calls by which each gateway exchanges it with its Nimbus. It
// travels as files, so Thrift's frame size does not limit it.

package multisite

import (
	"encoding/json"
	"fmt"

	"github.com/gust-stream/gust/thrift/extension"
)

// The indexes of a site part's files. The blobs that the topology names follow, in ascending order of their keys.
const (
	CodeFile = iota
	JarFile
	FirstBlob
)

// The limits of a site part.
const (
	// MaxBlobs is the number of blobs that a multi-site topology may name.
	MaxBlobs = 500
	// MaxText limits the JSON and the serialized topology, and MaxFile each other file, in bytes.
	MaxText = 64 << 20
	MaxFile = 2 << 30
)

// SitePart is a topology as its home sends it to one member.
type SitePart struct {
	// Conf is the normalized conf, filtered by Shipped.
	Conf json.RawMessage `json:"conf"`
	// The member must compute the same Plan, or the workers of the two sites would not understand each other.
	Plan   Plan `json:"plan"`
	Active bool `json:"active"`
	// Judged means that the topology is a new version on which the home has no verdict yet.
	Judged bool `json:"judged,omitempty"`
	// Versions is the topology's history, and is empty if the topology has never been updated.
	Versions []Version `json:"versions,omitempty"`
	// The member copies Succession and Conversion into its Record.
	Succession *Succession `json:"succession,omitempty"`
	Conversion *Conversion `json:"conversion,omitempty"`
	// Revision is the home's Record.Revision. Files and Credentials are at least as new as that revision.
	Revision int64  `json:"revision"`
	Files    []File `json:"files"`
	// Digests has the SHA-256 of each file, in hexadecimal. It is empty if the home runs gust 0.5.0 or older.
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

// Addressee names a topology by its id, and a member.
type Addressee struct {
	ID   string `json:"id"`
	Site string `json:"site"`
}

// Parcel says where a prepared site part is. Its JSON has Size bytes and is read from the blob download Session. Its files are the blobs in
// Keys.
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

// Delivery says where in Nimbus's inbox the JSON of a site part is, and the files that have arrived so far.
type Delivery struct {
	Peer  string         `json:"peer"`
	ID    string         `json:"id"`
	Share string         `json:"share"`
	Files map[int]string `json:"files"`
	// Staged takes the place of Share for an upcoming version, which an older Nimbus therefore refuses instead of running it.
	Staged string `json:"staged,omitempty"`
	// Over ends the delivery, and only removes these files.
	Over bool `json:"over,omitempty"`
}
