// SPDX-License-Identifier: Apache-2.0

// Command spread is a dataflow over two sites. It reads the directory "in" in south, and north notes the events of its state in the file
// "seen". Both are in the directory that UPGRADE_OUT names.
//
// The archives hold its exports, so its operators must not change.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/program"
)

type event struct{ Second int64 }

// firstSecond is that of the first event in the test's input.
const firstSecond = 6000

func main() {
	out := os.Getenv("UPGRADE_OUT")
	df := dataflow.New("spread")
	df.KeyGroups = 2
	source := files.JSONLines[event](filepath.Join(out, "in"), files.Watch(100*time.Millisecond))
	events := dataflow.From(df, "in", source, dataflow.Tasks(1), dataflow.InSite("south"))
	all := dataflow.KeyBy(events, func(event) string { return "all" })
	dataflow.Discard(dataflow.Process(all, "seen", dataflow.ProcessFunction[string, event, []int64, string]{
		OnRecord: func(c *dataflow.ProcessContext[string, []int64, string], e event) {
			seen := c.State()
			*seen = append(*seen, e.Second-firstSecond)
			if err := os.WriteFile(filepath.Join(out, "seen"), []byte(strings.Trim(fmt.Sprint(*seen), "[]")), 0o600); err != nil {
				panic(err)
			}
		},
	}).InSite("north"))
	program.Main(df.Topology())
}
