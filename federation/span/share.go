// SPDX-License-Identifier: Apache-2.0

// This file has what a home ships to a member, and the calls by which both gateways hand it on. All of it travels as files, so no frame bounds it.

package span

import (
	"encoding/json"
	"fmt"

	"github.com/gust-stream/gust/thrift/extension"
)

// The indexes of a share's files. The blobs that the topology names follow, by ascending key.
const (
	CodeFile = iota
	JarFile
	FirstBlob
)

// Bounds of a share.
const (
	// MostBlobs is how many a topology that spans sites may name.
	MostBlobs = 500
	// MaxText bounds its JSON and its code, MaxFile each other file, in bytes.
	MaxText = 64 << 20
	MaxFile = 2 << 30
)

// Share is a topology as its home tells it to one member.
type Share struct {
	// Conf is the normalized conf as Shipped leaves it.
	Conf json.RawMessage `json:"conf"`
	// Plan must come out the same in the site that gets it, or their workers would not understand each other.
	Plan   Plan `json:"plan"`
	Active bool `json:"active"`
	// Revision is the home's Span.Revision, and no newer than Files and Credentials.
	Revision int64  `json:"revision"`
	Files    []File `json:"files"`
	// Credentials are there only for a site that the submitter trusts.
	Credentials map[string]string `json:"credentials,omitempty"`
}

// File is one of a share. Version is that of its blob: the CRC-32C of the content, and so the same in every site.
type File struct {
	Size    int64 `json:"size"`
	Version int64 `json:"version"`
}

// Bytes is the size of the conf and all files. It refuses a share beyond the bounds.
func (s *Share) Bytes() (all int64, err error) {
	if len(s.Files) < FirstBlob || len(s.Files) > FirstBlob+MostBlobs {
		return 0, fmt.Errorf("it has %d blobs, at most %d are shipped", len(s.Files)-FirstBlob, MostBlobs)
	}
	for i, f := range s.Files {
		if f.Size < 0 || f.Size > MaxFile || i == CodeFile && f.Size > MaxText {
			return 0, fmt.Errorf("a file of %d bytes is not shipped", f.Size)
		}
		all += f.Size
	}
	return all + int64(len(s.Conf)), nil
}

// ShareCall has a home's Nimbus pack a share.
func ShareCall() extension.Method[Proved[Addressee], Parcel] {
	return extension.Bind[Proved[Addressee], Parcel](extension.PackSitePart)
}

// Addressee names a topology by its id, and a member.
type Addressee struct {
	ID   string `json:"id"`
	Site string `json:"site"`
}

// Parcel says where a share is: its JSON, of Size bytes, in the Session of a blob's download, and its files in the blobs of these Keys.
type Parcel struct {
	Session string   `json:"session"`
	Size    int64    `json:"size"`
	Keys    []string `json:"keys"`
}

// DeliveryCall has a member's Nimbus admit a share, or bring one up to date. It answers the sizes of the files that it wants first, by index, and
// none when it is done. So a refusal costs no JAR's transfer, however often it is tried again.
func DeliveryCall() extension.Method[Proved[Delivery], map[int]int64] {
	return extension.Bind[Proved[Delivery], map[int]int64](extension.DeliverSitePart)
}

// Delivery says where in Nimbus's inbox the JSON of a share lies, and those of its files that have come.
type Delivery struct {
	Peer  string         `json:"peer"`
	ID    string         `json:"id"`
	Share string         `json:"share"`
	Files map[int]string `json:"files"`
	// Over only has them removed.
	Over bool `json:"over,omitempty"`
}
