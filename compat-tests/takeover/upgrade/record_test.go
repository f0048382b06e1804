// SPDX-License-Identifier: Apache-2.0

// This file lays out three sites, and has the last release store data of every kind in them.

package upgrade

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// firstPort begins the ports of the sites. They are fixed, since assignments name them, and lie below those of testbed.Ports.
	firstPort = 11_000
	// numbers is how many numbers each spout has emitted.
	numbers = 40
	// rows are those of the named stream.
	rows = `{"price":12.5,"symbol":"ACME"}` + "\n" + `{"price":2,"symbol":"ZED"}` + "\n"
)

// world is three sites. The topology's home and its spouts are in eu, its sink is in us, and its keyed state is in asia, with a replica
// on asia's other supervisor and one in the standby site us.
type world struct {
	eu, us, asia *gustcluster.Site
	out          notes
}

// manifest is what the release said about the data in an archive.
type manifest struct {
	Facts gustcluster.Facts
	// Supervisors are the ids of asia's supervisors, by name, and Primary is the name of the one that ran the stateful bolt.
	Supervisors map[string]string
	Primary     string
	// Killed is the id of a topology that was killed.
	Killed string
}

func newWorld(t *testing.T, dir, binary string) world {
	t.Helper()
	w, keys, names := world{out: newNotes(t)}, t.TempDir(), []string{"eu", "us", "asia"}
	for _, name := range names {
		testbed.Must(t, sites.NewIdentity(keys, name))
	}
	base := func(i int) int { return firstPort + 100*i }
	for i, s := range []**gustcluster.Site{&w.eu, &w.us, &w.asia} {
		certificate, key := sites.Files(keys, names[i])
		o := gustcluster.Options{Dir: filepath.Join(dir, names[i]), Binary: binary, FirstPort: base(i) + 20, Slots: 1, Supervisors: map[string]string{"one": "localhost"}}
		o.More = []string{
			"gust.site.name: " + names[i], "gust.site.certificate: " + certificate, "gust.site.key: " + key, "gust.gateway.buffer.mb: 1",
			"logviewer.cleanup.age.mins: 100000000", // the history of topologies is kept for so long
			fmt.Sprintf("gust.gateway.ports: [%d, %d]", base(i)+1, base(i)+9), fmt.Sprint("gust.federation.port: ", base(i)), "gust.federation.peers:",
		}
		for j, peer := range names {
			if certificate, _ := sites.Files(keys, peer); j != i {
				o.More = append(o.More, fmt.Sprintf(`  - {name: %s, address: "localhost:%d", certificate: %q, may: [run]}`, peer, base(j), certificate))
			}
		}
		if names[i] == "asia" {
			o.Supervisors["two"], o.More = "127.0.0.2", append(o.More, "gust.site.standby: us")
		}
		*s = open(t, o)
	}
	return w
}

func start(t *testing.T, all ...*gustcluster.Site) {
	t.Helper()
	for _, s := range all {
		testbed.Must(t, s.Start(t.Context()), s.StartDaemon(t.Context(), gustcluster.Gateway))
	}
}

// record writes an archive with the binary of the last release.
func record(t *testing.T, archive string) {
	t.Helper()
	if _, err := os.Stat(archive); err == nil {
		t.Fatalf("%s exists, and the data of a release is never written again", archive)
	}
	released, err := testbed.Released()
	testbed.Must(t, err)
	ctx, dir := t.Context(), t.TempDir()
	t.Run("mirrors", func(t *testing.T) { recordMirrors(t, dir, released) })
	t.Run("export of sites", func(t *testing.T) { recordExportOfSites(t, dir, released) })
	recordDataflow(t, dir, filepath.Join(filepath.Dir(released), "src"))
	t.Run("Java state", func(t *testing.T) { recordJavaState(t, dir, released) })
	t.Run("fields and Trident state", func(t *testing.T) { recordUnchanged(t, dir, released) })
	t.Run("operations", func(t *testing.T) { recordOperations(t, dir, released) })
	t.Run("ensemble", func(t *testing.T) { recordEnsemble(t, dir, released) })
	t.Run("regions", func(t *testing.T) { recordRegions(t, dir, released) })
	t.Run("stale replica", func(t *testing.T) { recordStaleReplica(t, dir, released) })
	t.Run("gap", func(t *testing.T) { recordGap(t, dir, released) })
	t.Run("deliveries", func(t *testing.T) { recordDeliveries(t, dir, released) })
	if t.Failed() {
		return
	}
	w := newWorld(t, dir, released)
	start(t, w.eu, w.us, w.asia)

	m := manifest{Supervisors: map[string]string{}}
	run(t, w.eu, "submit", "testdata/numbers.yaml", "--name", "killed", "--inactive")
	m.Killed, err = w.eu.TopologyID(ctx, "killed")
	testbed.Must(t, err, w.eu.KillTopology(ctx, "killed"))

	run(t, w.eu, "submit", "testdata/numbers.yaml", "-c", `gust.topology.sites={"keep": "asia", "sink": "us"}`, "-c", "gust.state.standby=wait",
		"-c", `gust.topology.trusted.sites=[]`)
	topology := w.eu.NewSteady("numbers", 1)
	topology.ID, err = w.eu.TopologyID(ctx, topology.Name)
	testbed.Must(t, err)
	m.Facts, err = topology.Acknowledge(ctx)
	testbed.Must(t, err)
	w.out.emit(t, "stored", numbers)
	w.out.await(t, "kept", numbers)
	awaitOutput(t, w.eu, "of the states of 1 of 1 tasks", "site", "ls")
	workers, err := w.asia.Workers()
	testbed.Must(t, err)
	m.Primary = workers[0].Supervisor
	for name := range w.asia.Supervisors {
		m.Supervisors[name], err = w.asia.SupervisorID(name)
		testbed.Must(t, err)
	}

	run(t, w.eu, "stream", "create", "trades", "symbol:string", "price:float")
	run(t, w.eu, "stream", "grant", "trades", "us", "--fields", "symbol")
	_, err = command(t, w.eu, rows, "stream", "publish", "trades")
	testbed.Must(t, err)

	testbed.Must(t, w.us.Crash()) // so that these numbers stay in the buffer of eu's gateway
	w.out.emit(t, "sent", numbers)
	testbed.Must(t, w.eu.Crash(), w.asia.Crash())

	text, err := json.MarshalIndent(m, "", "  ")
	testbed.Must(t, err, os.WriteFile(filepath.Join(dir, "manifest.json"), text, 0o600))
	// The process ids of workers mean nothing on another machine, and symbolic links lead to this one's directories. An arena is a
	// huge sparse file that stands for memory, and is built again from the journal and the snapshot. The reserve of the mirrors is random
	// bytes that only hold space.
	execute(t, "sh", "-c", `cd "$1" && find manifest.json */local dataflow* ensemble/*/zookeeper exports* keys regions/*/local regions/keys values.jar \
		deliveries/*/local deliveries/keys \
		! -type l ! -type s ! -path '*/pids/*' ! -name 'arena-*' ! -path '*/.mirrors/reserve' | sort |
		tar -cz --sparse --no-recursion --owner=0 --group=0 --numeric-owner -T - >"$2"`, "sh", dir, absolute(t, archive))
}

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	testbed.Must(t, err)
	return path
}

func execute(t *testing.T, argv ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v: %s", argv, err, out)
	}
}
