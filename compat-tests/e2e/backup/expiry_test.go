// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows a state with a time to live through the commands.

package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/state/inspect"
)

// shownTotals returns each task's total as "gust state get" shows it.
func (c cluster) shownTotals(topology string) []uint64 {
	c.t.Helper()
	var page inspect.Page
	c.run(&page, "get", topology, totalKey, "--value-format", "int64-be")
	totals := make([]uint64, tasks)
	for _, e := range page.Entries {
		total, err := strconv.ParseUint(e.ValueText, 10, 64)
		c.Must(err)
		totals[e.Task] = total
	}
	return totals
}

// runExpiring runs the topology with a time to live, until its tasks have found the given totals and have committed.
func (c cluster) runExpiring(topology string, seconds int, want []uint64) {
	c.t.Helper()
	out := c.t.TempDir()
	c.Must(c.Submit(topology, map[string]string{"OUT": out}, "-c", fmt.Sprintf(`gust.state.ttl.secs={"count": %d}`, seconds)))
	for task := range tasks {
		var found []byte
		c.Await("the tasks of "+topology, func() bool {
			found, _ = os.ReadFile(filepath.Join(out, strconv.Itoa(task)))
			return len(found) > 0
		})
		if string(found) != fmt.Sprintf("%d <nil>\n", want[task]) {
			c.t.Fatalf("task %d should find the total %d, and finds %s", task, want[task], found)
		}
		c.Await("a commit", func() bool { return c.command("get", topology, totalKey, "--task", strconv.Itoa(task)).Run() == nil })
	}
	c.Kill(topology)
}

func TestExpiryThroughExportAndImport(t *testing.T) {
	c, dir := start(t, nil, "one", "two"), t.TempDir()
	if err := c.Submit("typo", nil, "-c", `gust.state.ttl.secs={"cuont": 60}`); err == nil || !strings.Contains(err.Error(), `"cuont"`) {
		t.Errorf("a time to live for an unknown component: %v", err)
	}
	c.submit("counts", make([]uint64, tasks), perCommit)
	c.Kill("counts")
	c.runExpiring("counts", 3600, c.totals("counts"))
	exported := c.shownTotals("counts")
	c.run(nil, "export", "counts", dir)
	c.run(nil, "import", "restored", dir)
	if got := c.shownTotals("restored"); !slices.Equal(got, exported) || slices.Min(got) == 0 {
		t.Fatalf("the totals %v were restored as %v", exported, got)
	}
	c.runExpiring("restored", 3600, exported)
	c.submit("restored", c.shownTotals("restored"), perCommit) // which turns the time to live off
	c.Kill("restored")

	c.runExpiring("short", 5, make([]uint64, tasks))
	c.run(nil, "export", "short", filepath.Join(dir, "short"))
	c.run(nil, "import", "expired", filepath.Join(dir, "short"))
	c.Await("the imported entries to expire", func() bool {
		var page inspect.Page
		c.run(&page, "scan", "expired")
		return len(page.Entries) == 0 && page.Next == ""
	})
}
