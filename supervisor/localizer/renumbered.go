// SPDX-License-Identifier: Apache-2.0

package localizer

// This file recognizes a blob that has a new version only because another kind of Nimbus leads, so that its workers keep running.
//
// Storm before 2.7 and its HDFS blob store use the time of modification as the version. Later releases and gust use a checksum.

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"math"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// versions are those of one content on this machine and at Nimbus.
type versions struct{ local, remote int64 }

// areOfTwoKinds reports whether one version is a time in milliseconds, and the other a checksum.
func (v versions) areOfTwoKinds() bool {
	return (v.local > math.MaxUint32) != (v.remote > math.MaxUint32)
}

// isRenumbered reports whether a staged version has the content that is in place. That is unknown for an archive, which is not kept. The
// caller holds the blob's lock.
func (b *blob) isRenumbered(local int64, s *staged) bool {
	if !(versions{local, s.version}).areOfTwoKinds() || s.file == "" {
		return false
	}
	path := b.place.id()
	if user, ok := b.place.(*userPlace); ok {
		path = user.data(local)
	}
	old, err := digestOf(path)
	next, err2 := digestOf(s.file)
	return err == nil && err2 == nil && bytes.Equal(old, next)
}

func digestOf(path string) ([]byte, error) {
	f, err := regularfile.Open(path)
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return sum.Sum(nil), errors.Join(err, f.Close())
}
