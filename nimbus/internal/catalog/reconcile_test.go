// SPDX-License-Identifier: Apache-2.0

package catalog_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/catalog"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestUnlistedBlobsAreKept(t *testing.T) {
	t.Parallel()
	const jar = "old-1-1-stormjar.jar"
	all := []string{"data", "first", "later"} // the users' blobs
	for name, c := range map[string]struct {
		listed, left, registered []string
		retained                 bool
	}{
		"Intact": {listed: []string{"data", "first"}, left: append(slices.Clone(all), jar), registered: all},
		"Older":  {listed: []string{"first"}, left: append(slices.Clone(all), jar), registered: all},
		"Lost":   {left: append(slices.Clone(all), jar), registered: all, retained: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			state, blobs := parttest.ZooKeeper(t)(), blobstore.New(t.TempDir(), zap.NewNop())
			testbed.Must(t, blobs.Load())
			put := func(key string) {
				meta := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{}}
				testbed.Must(t, blobs.Put(t.Context(), blobstore.Content{Key: key, Meta: meta, Data: []byte(key)}))
			}
			put("data")
			put("first")
			put(jar)
			bc := catalog.New(catalog.Config{})
			bc.Deps = catalog.Deps{
				Model: model.New(""), Store: state, Blobs: blobs, Log: zap.NewNop(),
				Self: func() cluster.NimbusID { return cluster.NimbusID{Host: "host", Port: 1} },
			}
			for _, key := range c.listed {
				testbed.Must(t, bc.Register(t.Context(), key))
			}
			testbed.Must(t, bc.Reconcile(t.Context(), nil))
			put("later")
			testbed.Must(t, bc.Reconcile(t.Context(), nil))
			registered, err := state.BlobKeys(t.Context())
			testbed.Must(t, err)
			if diff := cmp.Diff([][]string{c.left, c.registered}, [][]string{slices.Sorted(slices.Values(blobs.Keys())), registered}); diff != "" {
				t.Errorf("stored and registered blobs (-want +got):\n%s", diff)
			}
			if got := bc.Model.IsRetained("old-1-1"); got != c.retained {
				t.Errorf("the unknown topology is protected from the cleaner: %v", got)
			}
		})
	}
}

func TestAFormerLeaderKeepsTheBlobsOfALostClusterState(t *testing.T) {
	t.Parallel()
	blobs := blobstore.New(t.TempDir(), zap.NewNop())
	testbed.Must(t, blobs.Load())
	bc := catalog.New(catalog.Config{})
	bc.Deps = catalog.Deps{Model: model.New(""), Store: parttest.ZooKeeper(t)(), Blobs: blobs, Log: zap.NewNop()}
	testbed.Must(t, bc.Reconcile(t.Context(), nil))
	// It fetches this blob as a standby, so the topology is not in its model.
	testbed.Must(t, blobs.Put(t.Context(), blobstore.Content{Key: "later-1-1-stormjar.jar"}))
	testbed.Must(t, bc.Reconcile(t.Context(), nil))
	if !bc.Model.IsRetained("later-1-1") {
		t.Error("the cleaner may delete the blobs")
	}
}
