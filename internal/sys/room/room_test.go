// SPDX-License-Identifier: Apache-2.0

package room

import (
	"os"
	"path/filepath"
	"testing"
)

// TestCgroups reads imitations of both versions. TestAContainerIsFullBeforeItIsKilled in stateapi/shard uses a real group.
func TestCgroups(t *testing.T) {
	for name, c := range map[string]struct {
		v2    bool
		files map[string]string
		want  Space
	}{
		"no limit":              {true, map[string]string{"a/b/memory.max": "max\n", "a/b/memory.current": "5\n"}, Space{}},
		"no limit in version 1": {false, map[string]string{"a/b/memory.limit_in_bytes": "9223372036854771712\n"}, Space{}},
		"the cache is free": {true, map[string]string{
			"a/b/memory.max": "1000\n", "a/b/memory.current": "990\n", "a/b/memory.stat": "shmem 300\nactive_file 90\ninactive_file 500\n",
		}, Space{900, 500, true}},
		"only reclaimable slab is free": {true, map[string]string{
			"a/b/memory.max": "1000\n", "a/b/memory.current": "990\n", "a/b/memory.stat": "slab_reclaimable 400\nslab_unreclaimable 70\nslab 470\n",
		}, Space{900, 310, true}},
		"a parent is tighter": {false, map[string]string{
			"a/b/memory.limit_in_bytes": "1000\n", "a/memory.limit_in_bytes": "2000\n", "a/memory.usage_in_bytes": "1900\n",
			"a/memory.stat": "inactive_file 7\ntotal_inactive_file 200\n",
		}, Space{1800, 100, true}},
		"within the margin": {true, map[string]string{"a/memory.max": "1000\n", "a/memory.current": "950\n"}, Space{900, 0, true}},
	} {
		root := t.TempDir()
		if err := os.MkdirAll(filepath.Join(root, "a/b"), 0o700); err != nil {
			t.Fatal(err)
		}
		c.files["a/cgroup.procs"] = ""
		c.files["a/b/cgroup.procs"] = ""
		for path, text := range c.files {
			if err := os.WriteFile(filepath.Join(root, path), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := ofHierarchy(filepath.Join(root, "a/b"), c.v2); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
