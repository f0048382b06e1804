// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the tests.

package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/state/backup"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/testbed/s3test"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
)

// TestRestoreFromS3AfterTheLossOfTheCluster exports under load and on a schedule, and then also loses a machine of the new cluster.
func TestRestoreFromS3AfterTheLossOfTheCluster(t *testing.T) {
	if !s3test.Isolated(t) {
		return
	}
	old := start(t, nil, "one", "two")
	for name, value := range s3test.Start(t) { // Only the commands get these.
		t.Setenv(name, value)
	}
	const location = "s3://" + s3test.Bucket + "/counts"
	old.submit("counts", make([]uint64, tasks), keys)
	before := old.totals("counts")
	schedule := old.command("export", "counts", location, "--every", "1s", "--keep", "2", "--json")
	out, err := schedule.StdoutPipe()
	old.Must(errors.Join(err, schedule.Start()))
	for lines, n := bufio.NewScanner(out), 0; n < 3; n++ {
		var result backup.Exported
		if lines.Scan(); json.Unmarshal(lines.Bytes(), &result) != nil || result.States != tasks || len(result.Pruned) != n/2 {
			t.Fatalf("scheduled export %d prints %q", n, lines.Text())
		}
	}
	_ = errors.Join(schedule.Process.Kill(), schedule.Wait()) // it was killed
	old.run(nil, "exports", location, "--verify")
	old.refused("is running", "import", "counts", location, "--force")
	old.Must(old.Crash())

	c := start(t, nil, "one", "two", "three")
	var imported struct{ Replicas int }
	c.run(&imported, "import", "restored", location)
	restored := c.totals("restored")
	if len(restored) != tasks || imported.Replicas != 1 || restored[0] < before[0] {
		t.Fatalf("after the totals %v, it has restored %v with %d replicas", before, restored, imported.Replicas)
	}
	c.Lose("one") // Each supervisor is the primary of one state.
	c.submit("restored", restored, perCommit)
}

func TestFaults(t *testing.T) {
	c, dir := start(t, nil, "one", "two"), t.TempDir()
	c.submit("counts", make([]uint64, tasks), keys)
	var first, second backup.Exported
	c.run(&first, "export", "counts", dir, "--mb-per-sec", "4") // Most keys change meanwhile.
	c.Kill("counts")
	final := c.totals("counts")

	export := c.command("export", "counts", dir, "--full", "--mb-per-sec", "1")
	c.Must(export.Start())
	c.Await("the export to lock its directory", func() bool {
		pid, _ := os.ReadFile(filepath.Join(dir, "lock"))
		return string(pid) == strconv.Itoa(export.Process.Pid)
	})
	_ = errors.Join(export.Process.Kill(), export.Wait()) // it was killed
	c.run(&second, "export", "counts", dir)
	var same backup.Exported
	if c.run(&same, "export", "counts", dir); same.Base != second.ID || same.Added != 0 {
		t.Errorf("an export without changes is %+v", same)
	}
	c.refused("has no keyed state", "export", "typo", dir)
	c.refused("--force", "import", "counts", dir, "--export", first.ID)

	// An import that is killed after some of its states are staged.
	c.Must(c.call(func(ctx context.Context, nimbus relay.Caller) error {
		_, _, err := stage(ctx, nimbus, 1)
		return err
	}))
	slow := c.command("import", "counts", dir, "--export", first.ID, "--force", "--mb-per-sec", "1")
	progress, err := slow.StderrPipe()
	c.Must(errors.Join(err, slow.Start()))
	if line, _ := bufio.NewReader(progress).ReadString('\n'); !strings.HasPrefix(line, "importing: ") {
		t.Errorf("a slow import prints %q", line)
	}
	_ = errors.Join(slow.Process.Kill(), slow.Wait()) // it was killed
	c.expect("counts", final)

	parts, _ := filepath.Glob(filepath.Join(dir, first.ID+"*.part"))
	c.withFile(parts[0], func(b []byte) []byte { return slices.Concat(b[:len(b)/2], []byte{^b[len(b)/2]}, b[len(b)/2+1:]) }, func() {
		c.refused("wrong checksum", "import", "counts", dir, "--export", first.ID, "--force")
		c.refused("wrong checksum", "exports", dir, first.ID, "--verify")
	})
	newer := func(b []byte) []byte { return bytes.Replace(b, []byte(`"version":1`), []byte(`"version":99`), 1) }
	c.withFile(filepath.Join(dir, same.ID+".json"), newer, func() { c.refused("newer release", "import", "counts", dir, "--force") })
	c.expect("counts", final)

	c.run(nil, "import", "counts", dir, "--export", first.ID, "--force")
	if older := c.totals("counts"); len(older) != tasks || older[0] >= final[0] {
		t.Fatalf("the first export has the totals %v, and the last %v", older, final)
	}
	c.run(nil, "import", "counts", dir, "--force")
	c.submit("counts", final, perCommit)

	small := start(t, []string{"gust.state.memory.max.mb: 3"}, "one")
	// Until the supervisor has reported its room, it refuses the data itself.
	small.AwaitEvery(time.Second, "Nimbus to refuse the import before it begins", func() bool {
		out, err := small.command("import", "counts", dir).CombinedOutput()
		if err == nil {
			t.Fatalf("an import beyond the memory limit has succeeded:\n%s", out)
		}
		return strings.Contains(string(out), "of memory, but no supervisor")
	})
	small.refused("has no keyed state", "export", "counts", t.TempDir())
	small.run(nil, "import", "sample", "../../../internal/state/backup/testdata/version1")
}

// withFile runs do while a file has another content.
func (c cluster) withFile(path string, change func([]byte) []byte, do func()) {
	c.t.Helper()
	intact, err := os.ReadFile(path)
	c.Must(errors.Join(err, os.WriteFile(path, change(intact), 0o600)))
	do()
	c.Must(os.WriteFile(path, intact, 0o600))
}

// stage begins a forced load, and stages states with a total of 1 for it.
func stage(ctx context.Context, nimbus relay.Caller, count int32) (*relay.Load, statestore.Load, error) {
	const topology = "counts"
	load, err := relay.BeginLoad(ctx, nimbus, relay.Scope{Topology: topology}, relay.LoadOptions{Force: true})
	if err != nil {
		return nil, statestore.Load{}, err
	}
	decision := statestore.Load{ID: load.ID, Topology: topology, Force: true}
	for task := range count {
		def := stateapi.Definition{Name: load.Scope.Name("count", task), Tasks: count, Shards: stateapi.DefaultShards, Encoder: "bytes"}
		node := load.Nodes[int(task)%len(load.Nodes)]
		w := load.State(def, node)
		one := []byte{0, 0, 0, 0, 0, 0, 0, 1}
		err = errors.Join(err, w.Put(ctx, []byte(totalKey), one), w.Put(ctx, []byte(keyOf(0)), one), w.Close(ctx, relay.Progress{}))
		decision.States = append(decision.States, statestore.LoadState{Def: def, Primary: replica.Peer(node)})
	}
	return load, decision, err
}

// TestALoadIsAtomic replaces states by another number of them, and crashes the whole cluster before and after a commit.
func TestALoadIsAtomic(t *testing.T) {
	c := start(t, nil, "one", "two")
	var decision statestore.Load
	for _, count := range []int32{5, 2} {
		c.Must(c.call(func(ctx context.Context, nimbus relay.Caller) error {
			overtaken, _, err := stage(ctx, nimbus, 1)
			c.Must(err)
			load, _, err := stage(ctx, nimbus, count)
			c.Must(err)
			if err := overtaken.Commit(ctx); extension.CodeOf(err) != extension.Conflict {
				t.Errorf("the commit of an overtaken load gives %v", err)
			}
			c.Must(load.Commit(ctx))
			c.Must(load.Await(ctx, true))
			_, decision, err = stage(ctx, nimbus, tasks)
			return err
		}))
	}
	c.Must(errors.Join(c.Crash(), c.Start(t.Context())))
	c.expect("counts", []uint64{1, 1})

	c.Daemon(gustcluster.Nimbus).Kill()
	c.Must(c.States().SetLoad(t.Context(), decision)) // as if Nimbus had died right after this write
	c.Must(errors.Join(c.Crash(), c.Start(t.Context())))
	c.Await("the committed load", func() bool { return len(c.totals("counts")) == tasks })
	c.Await("a submit to be accepted", func() bool {
		var status relay.LoadStatus
		err := c.call(func(ctx context.Context, nimbus relay.Caller) (err error) {
			status, err = relay.StatusOfLoad().Ask(ctx, nimbus, relay.Scope{Topology: "counts"}, "", relay.StatusRequest{ID: decision.ID, States: tasks})
			return err
		})
		return err == nil && status.Open && status.Replicas == 1
	})
	c.submit("counts", []uint64{1, 1, 1}, perCommit)
}
