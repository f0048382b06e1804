// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// TestASubmittedJarSurvivesPowerLoss follows a small and a large JAR through the inbox, which is not synced, into the blob store.
func TestASubmittedJarSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	for _, size := range []int64{100, 4 << 20} {
		disk := testbed.NewPowerDisk(t)
		site := nimbustest.Start(disk.Tolerant(), nimbustest.Options{Quiet: true, Conf: config.Conf{config.StormLocalDir: disk.Dir}})
		var jar bytes.Buffer
		z := zip.NewWriter(&jar)
		entry, err := z.Create("noise")
		if err != nil {
			t.Fatal(err)
		}
		_, err = io.CopyN(entry, rand.Reader, size)
		c := site.Client(t)
		location, err2 := c.BeginFileUpload(t.Context())
		err = errors.Join(err, err2, z.Close())
		for chunk := range slices.Chunk(jar.Bytes(), 300_000) {
			err = errors.Join(err, c.UploadChunk(t.Context(), location, chunk))
		}
		err = errors.Join(err, c.FinishFileUpload(t.Context(), location), c.SubmitTopology(t.Context(), "wc", location, "{}", nimbustest.WordCount(1, 1, 1)))
		if err != nil {
			t.Fatal(err)
		}
		disk.Cut()
		site.StopNimbus()
		disk.Reboot()

		site.StartNimbus(t, nil)
		summary, err := site.Client(t).GetTopologySummaryByName(t.Context(), "wc")
		if err != nil || summary.Status != "ACTIVE" {
			t.Fatalf("after the power loss the topology is %v: %v", summary, err)
		}
		site.StopNimbus()
		blobs := blobstore.New(filepath.Join(disk.Dir, "blobs"), zap.NewNop())
		err = blobs.Load()
		got, err2 := blobs.Read(summary.ID+"-stormjar.jar", 8<<20)
		if err = errors.Join(err, err2); err != nil || !bytes.Equal(got, jar.Bytes()) {
			t.Errorf("the JAR of %d bytes has %d after the power loss: %v", jar.Len(), len(got), err)
		}
	}
}

func TestAnUploadThatAPowerLossCutShortIsRefused(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	site := nimbustest.Start(disk.Tolerant(), nimbustest.Options{Quiet: true, Conf: config.Conf{config.StormLocalDir: disk.Dir}})
	whole := nimbustest.Upload(t, site.Client(t))
	file, err := os.Open(whole)
	if err != nil || errors.Join(file.Sync(), file.Close()) != nil {
		t.Fatalf("sync %s: %v", whole, err)
	}
	torn := nimbustest.Upload(t, site.Client(t))
	if err := regularfile.SyncDir(filepath.Dir(torn)); err != nil { // its name reaches the disk, and its content does not
		t.Fatal(err)
	}
	disk.Cut()
	site.StopNimbus()
	disk.Reboot()

	site.StartNimbus(t, nil)
	c := site.Client(t)
	err = c.SubmitTopology(t.Context(), "torn", torn, "{}", nimbustest.WordCount(1, 1, 1))
	if refused, ok := errors.AsType[*storm.InvalidTopologyException](err); !ok || !strings.Contains(refused.Msg, "does not exist") {
		t.Errorf("submitting the empty JAR gives %v", err)
	}
	if err := c.SubmitTopology(t.Context(), "whole", whole, "{}", nimbustest.WordCount(1, 1, 1)); err != nil {
		t.Errorf("submitting the whole JAR gives %v", err)
	}
}
