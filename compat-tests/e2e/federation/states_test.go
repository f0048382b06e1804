// SPDX-License-Identifier: Apache-2.0

// This file has the keyed state of a stock stateful bolt change sites under load.

package federation

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

const gustProvider = "topology.state.provider: io.github.guststream.state.KeyValueStateProvider\n"

// sums is the folder of the ledgers of the class Stateful.
type sums string

func submitSums(t *testing.T, s *gustcluster.Site, more ...string) sums {
	t.Helper()
	return submitSumsOf(t, s, "Stateful", more...)
}

func submitSumsOf(t *testing.T, s *gustcluster.Site, class string, more ...string) sums {
	t.Helper()
	out := sums(t.TempDir())
	args := []string{"sums", string(out), "compat.rows=200000", "compat.pause.ms=5", "topology.message.timeout.secs=10", "compat.fresh=1"}
	testbed.Must(t, s.JavaSubmit(t.Context(), "org.gust.compat."+class, append(args, more...)...))
	out.whole(t)
	return out
}

// rows are those that the newest sums are made of. Each sum leads back to the one that it was added to, over all starts of its task, so a row that
// came twice cannot make up for one that was lost.
func (s sums) rows(t *testing.T) map[string]bool {
	t.Helper()
	book, err := ledger.Read(string(s))
	testbed.Must(t, err)
	lines, written := book.Verb("sum", "sum"), map[string]time.Time{}
	for _, l := range lines {
		if written[l.Incarnation].IsZero() {
			info, err := os.Stat(filepath.Join(string(s), "sum", fmt.Sprintf("%d.%s.tsv", l.Task, l.Incarnation)))
			testbed.Must(t, err)
			written[l.Incarnation] = info.ModTime()
		}
	}
	slices.SortStableFunc(lines, func(a, b ledger.Line) int { return written[a.Incarnation].Compare(written[b.Incarnation]) })
	rows, before := map[string]bool{}, map[string]int{}
	for _, l := range slices.Backward(lines) {
		sum, _ := strconv.Atoi(l.Cells[1])
		row, _ := strconv.Atoi(l.Cells[2])
		if wanted, begun := before[l.Cells[0]]; !begun || wanted == sum {
			rows[l.Cells[2]], before[l.Cells[0]] = true, sum-row
		}
	}
	return rows
}

// whole waits for more acks, and then until every row that is acked is in the state.
func (s sums) whole(t *testing.T) {
	t.Helper()
	var acked []ledger.Line
	first := -1
	poll().Check(t, "more acks", func() (bool, error) {
		book, err := ledger.Read(string(s))
		if acked = book.Verb("words", "acked"); first < 0 {
			first = len(acked)
		}
		return len(acked) > first+300, err
	})
	poll().Check(t, "all acked rows to be in the state", func() (bool, error) {
		rows := s.rows(t)
		return !slices.ContainsFunc(acked, func(l ledger.Line) bool { return !rows[l.Cells[0]] }), nil
	})
	t.Logf("%d rows are acked and in the state", len(acked))
}

func awaitText(t *testing.T, s *gustcluster.Site, line, text string) {
	t.Helper()
	poll().Check(t, fmt.Sprintf("gust %s to say %q", line, text), func() (bool, error) { return strings.Contains(command(t, s, line), text), nil })
}

//testrun:quick
func TestStateSlidesAndFailsOver(t *testing.T) { slideAndFailOver(t, "Stateful") }

func slideAndFailOver(t *testing.T, class string) {
	all := start(t, gustProvider+"gust.topology.sites: {sum: us}", "eu", "us", "asia")
	eu, us, asia := all[0], all[1], all[2]
	configure(t, asia, "gust.site.standby: us")
	out := submitSumsOf(t, eu, class, "gust.state.standby=wait")

	t.Log(command(t, eu, "slide sums sum --to asia"))
	awaitWorkers(t, us, 0)
	out.whole(t)

	t.Log("the site is lost; its standby has an older state of its own")
	awaitText(t, eu, "site ls", "complete replicas of the states of 2 of 2 tasks")
	testbed.Must(t, asia.Crash())
	awaitText(t, us, "events", "both miss site asia")
	out.whole(t)
	t.Log(command(t, eu, "events"))
}
