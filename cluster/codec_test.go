// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"testing"

	"github.com/gust-stream/gust/cluster"
)

func TestPackWritesGzipOnBothSidesOfTheCompressionThreshold(t *testing.T) {
	t.Parallel()
	for size := range 1100 {
		plain := bytes.Repeat([]byte{byte(size)}, size)
		packed, err := cluster.Pack(plain)
		if err != nil {
			t.Fatal(err)
		}
		reader, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			t.Fatalf("%d bytes: %v", size, err)
		}
		if got, err := io.ReadAll(reader); err != nil || !bytes.Equal(got, plain) {
			t.Fatalf("%d bytes come back as %d, %v", size, len(got), err)
		}
	}
}
