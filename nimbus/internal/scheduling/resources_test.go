// SPDX-License-Identifier: Apache-2.0

package scheduling

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestStormsWorkerResourcesAreKept(t *testing.T) {
	t.Parallel()
	slot := func(port int64) *storm.NodeInfo { return &storm.NodeInfo{Node: "a", Port: []int64{port}} }
	storms := &storm.WorkerResources{
		Resources: map[string]float64{"cpu.pcore.percent": 0.6000000000000001, "gpu.count": 0}, SharedResources: map[string]float64{"onheap.memory.mb": 0},
	}
	same, changed := slot(1), slot(2)
	next := map[*storm.NodeInfo]*storm.WorkerResources{
		same: {Resources: map[string]float64{"cpu.pcore.percent": 0.6}}, changed: {Resources: map[string]float64{"cpu.pcore.percent": 0.6, "gpu.count": 1}},
	}
	keepEquivalent(next, &storm.Assignment{WorkerResources: map[*storm.NodeInfo]*storm.WorkerResources{slot(1): storms, slot(2): storms}})
	if next[same] != storms || next[changed] == storms {
		t.Errorf("the workers have %v and %v", next[same], next[changed])
	}
}

func TestSourcesOfPools(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conf := config.Conf{config.ResourceAwareSchedulerUserPools: map[string]any{"ann": map[string]any{"cpu": int64(1)}}}
	check := func(file, text string, want float64) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if pools, err := readPools(conf, dir); pools["ann"]["cpu"] != want || (err != nil) != (want == 0) {
			t.Errorf("after writing %q to %s: %v, %v", text, file, pools, err)
		}
	}
	check("unrelated.yaml", "", 1)
	check(poolsFile, "# nobody yet\n", 1)
	check(poolsFile, "ann: {cpu: 2}\n", 0)
	check(poolsFile, "\ufeffresource.aware.scheduler.user.pools:\r\n  ann: {cpu: 2}\r\n", 2)
	conf[config.SchedulerConfigLoaderUri] = "file://" + filepath.Join(dir, "pools.yaml")
	check("unrelated.yaml", "", 0)
	check("pools.yaml", "resource.aware.scheduler.user.pools: {ann: {cpu: 3.5}}", 3.5)
}
