// SPDX-License-Identifier: Apache-2.0

// This file reports the updates of blobs that do not reach a topology's workers.

package problems

import (
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

// OutdatedBlob is a blob whose new version the supervisor on Host cannot fetch or unpack.
type OutdatedBlob struct{ Key, Host, Why string }

// outdatedBlobs reports one problem for each blob, because its supervisors usually have the same reason.
func (l check) outdatedBlobs(t *Topology) {
	hosts := map[string]int{}
	for _, b := range t.OutdatedBlobs {
		hosts[b.Key]++
		where := b.Host
		if others := hosts[b.Key] - 1; others > 0 {
			where += " and " + count(others, "other machine")
		}
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemBlobOutdated, Severity: monitor.Warning, Host: b.Host, Key: b.Key,
			What: "the workers on " + where + " still have an old version of blob " + b.Key, Why: b.Why,
			Advice: "the supervisors keep trying; if the new version is damaged, upload " + termtext.ShellWord(b.Key) + " again, because no new worker can start with it",
		})
	}
}
