// SPDX-License-Identifier: Apache-2.0

// This file opens the data of each release with today's build.

package upgrade

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
	"github.com/gust-stream/gust/thrift/leader"
)

var recordInto = flag.String("record", "", "write this archive with the binary of the last release, and test nothing")

func TestStoredData(t *testing.T) {
	if *recordInto != "" {
		record(t, *recordInto)
		return
	}
	eachArchive(t, func(t *testing.T, w world, m manifest) {
		t.Helper()
		start(t, w.eu, w.us, w.asia)
		t.Run("cluster state", func(t *testing.T) {
			facts, err := w.eu.Facts(t.Context(), "numbers", gustcluster.UsersBlob)
			testbed.Must(t, err)
			if diff := cmp.Diff(m.Facts, facts); diff != "" {
				t.Error(diff)
			}
		})
		t.Run("blobs", func(t *testing.T) { testbed.Must(t, w.eu.Ask(t.Context(), hasUsersBlob(t))) })
		t.Run("local state", func(t *testing.T) { checkLocalState(t, w, m) })
		t.Run("keyed state", func(t *testing.T) { w.out.await(t, "kept", numbers) })
		t.Run("gateway buffer", func(t *testing.T) { w.out.await(t, "received", numbers) })
		t.Run("named stream", func(t *testing.T) {
			awaitOutput(t, w.eu, rows, "stream", "tail", "trades", "--json")
			awaitOutput(t, w.us, `{"symbol":"ZED"}`, "stream", "tail", "eu/trades", "--json") // the grant leaves the price out
		})
	})
}

func TestStoredReplicaInTheStandbySite(t *testing.T) {
	eachArchive(t, func(t *testing.T, w world, _ manifest) {
		t.Helper()
		start(t, w.eu, w.us)
		// A gateway that was started during the outage leaves the fail-over to an operator, who is refused until us has reported its replica.
		awaitOutput(t, w.eu, "complete replicas of the states of 1 of 1 tasks", "site", "ls")
		run(t, w.eu, "slide", "numbers", "--from", "asia", "--to", "us")
		w.out.await(t, "kept", numbers)
	})
}

// eachArchive unpacks each archive into sites of today's build, which are not started yet.
func eachArchive(t *testing.T, test func(*testing.T, world, manifest)) {
	t.Helper()
	today := testbed.Gust(t)
	unpackEach(t, releasedapi.List(t, "releases"), func(t *testing.T, dir string) {
		t.Helper()
		var m manifest
		text, err := os.ReadFile(filepath.Join(dir, "manifest.json"))
		testbed.Must(t, err, json.Unmarshal(text, &m))
		test(t, newWorld(t, dir, today), m)
	})
}

// eachArchiveSince unpacks the archive of a release and those of all later ones.
func eachArchiveSince(t *testing.T, version string, test func(t *testing.T, dir string)) {
	t.Helper()
	unpackEach(t, releasedapi.List(t, "releases")[slices.Index(releasedapi.Versions(t), version):], test)
}

// unpackEach runs a test on the archive of each release, and fails if one has none. An archive has fixed ports, so no two tests of this
// package may run at once.
func unpackEach(t *testing.T, releases []string, test func(t *testing.T, dir string)) {
	t.Helper()
	for _, release := range releasesInTier(t, releases) {
		version, commit, _ := strings.Cut(release, " ")
		t.Run(version, func(t *testing.T) {
			dir := t.TempDir()
			execute(t, "tar", "-xz", "--no-same-owner", "-f", filepath.Join("testdata", commit[:7]+".tar.gz"), "-C", dir)
			test(t, dir)
		})
	}
}

func hasUsersBlob(t *testing.T) func(context.Context, *leader.Nimbus) error {
	t.Helper()
	return func(ctx context.Context, nimbus *leader.Nimbus) error {
		download, err := nimbus.BeginBlobDownload(ctx, gustcluster.UsersBlob)
		if err != nil {
			return err
		}
		content, err := nimbus.DownloadBlobChunk(ctx, download.Session)
		if !bytes.Equal(content, []byte("a blob of the user")) {
			t.Errorf("the blob has %q", content)
		}
		return err
	}
}

// checkLocalState checks the supervisors' ids and Nimbus's history of topologies.
func checkLocalState(t *testing.T, w world, m manifest) {
	t.Helper()
	for name, id := range m.Supervisors {
		if summary, err := w.asia.Supervisor(t.Context(), name); err != nil || summary.GetSupervisorID() != id {
			t.Errorf("supervisor %s had the id %s and is listed as %v, %v", name, id, summary, err)
		}
	}
	testbed.Must(t, w.eu.Ask(t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) error {
		history, err := nimbus.GetTopologyHistory(ctx, "")
		if err == nil && !slices.Contains(history.TopoIds, m.Killed) {
			t.Errorf("the history has %v, without %s", history.TopoIds, m.Killed)
		}
		return err
	}))
}
