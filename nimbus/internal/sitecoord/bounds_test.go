// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the cached digests of blobs.

package sitecoord

import (
	"strconv"
	"strings"
	"testing"
)

func TestDigestsAreBounded(t *testing.T) {
	t.Parallel()
	var d digests
	for i := range maxDigests + 1 {
		if _, err := d.of(blobVersion{key: strconv.Itoa(i)}, strings.NewReader("content")); err != nil {
			t.Fatal(err)
		}
	}
	if len(d.known) > maxDigests {
		t.Errorf("%d digests are cached, want at most %d", len(d.known), maxDigests)
	}
}
