// SPDX-License-Identifier: Apache-2.0

// This file draws the demo of a dataflow.

package sitesdemo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/gust-stream/gust/cmd/gust/internal/top"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// cutFor is how long the link stays cut.
	cutFor       = 15 * time.Second
	shownWindows = 10
)

// View draws one demo.
type View struct {
	Job Job
	// Link joins the last two sites.
	Link *Link
	// Page is the address of the web UI, or "".
	Page string
	// Flow asks Nimbus for the job's statistics.
	Flow func(context.Context) (monitor.Flow, error)

	outage outage
}

// Run draws until ctx ends.
func (v *View) Run(ctx context.Context, out io.Writer) error {
	return draw(ctx, out, func() ([]string, bool, error) {
		totals, err := readTotals(v.Job.Results)
		if err != nil {
			return nil, false, err
		}
		f, err := v.Flow(ctx)
		if err != nil {
			return nil, false, fmt.Errorf("ask for the demo's statistics: %w", err)
		}
		return v.frame(&f, totals, time.Now()), false, nil
	})
}

func (v *View) frame(f *monitor.Flow, totals []total, now time.Time) []string {
	j := v.Job
	want := int64(len(j.Sites)) * perMilli * window.Milliseconds()
	head := []string{
		"gust demo, one dataflow in " + termtext.Plural(len(j.Sites), "site") + " (Ctrl-C ends it)",
		fmt.Sprintf("Each site reads %d page views a second, and sends %s only its counts. An exact window of %v has %d views.", 1000*perMilli, j.hub(), window, want),
	}
	var edges []string
	if f.Dataflow != nil {
		edges = top.CrossingTable(f.Dataflow.Crossings)
	}
	edges = append(edges, problemLines(f.Problems)...)
	windows := termtext.Table("WINDOW ENDS\tVIEWS\tWRITTEN AFTER\t", totals[max(len(totals)-shownWindows, 0):], func(t *total) []string {
		verdict := "exact"
		if t.views != want {
			verdict = "WRONG"
		}
		return []string{time.UnixMilli(t.end).Format(time.TimeOnly), strconv.FormatInt(t.views, 10), fmt.Sprintf("%.1f s", float64(t.written-t.end)/1000), verdict}
	})
	foot := []string{v.step(now, len(totals) > 0)}
	if v.Page != "" {
		foot = append(foot, "The web UI shows the same: "+v.Page)
	}
	return append(termtext.Paragraphs(head, edges, windows, foot), "")
}

// step cuts or restores the link if that is due, and returns the text that describes it.
func (v *View) step(now time.Time, counting bool) string {
	from, hub := v.Job.Sites[len(v.Job.Sites)-2], v.Job.hub()
	if !counting {
		return "The sites are fetching the program and starting their workers."
	}
	o := &v.outage
	o.advance(now, cutFor)
	v.Link.setCut(o.isCut())
	switch link := fmt.Sprintf("The link between %s and %s", from, hub); {
	case o.cut.IsZero():
		return link + " will be cut in a few seconds."
	case o.isCut():
		return fmt.Sprintf("%s is cut. %s keeps reading, its counts wait in its state, and %s keeps the windows open.", link, from, hub)
	default:
		return fmt.Sprintf("%s was cut from %s to %s, and is restored.", link, o.cut.Format(time.TimeOnly), o.restored.Format(time.TimeOnly))
	}
}

// total is the sum of a window's counts, and the time at which the last of them was first written.
type total struct{ end, views, written int64 }

// readTotals returns the windows that have a count for every page, oldest first. A count that a rollback has repeated is taken once.
func readTotals(path string) ([]total, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the demo's results: %w", err)
	}
	byEnd, seen := map[int64]total{}, map[int64]map[int64]bool{}
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var t total
		var page int64
		if _, err := fmt.Sscan(string(line), &t.end, &page, &t.views, &t.written); err != nil {
			return nil, fmt.Errorf("read the demo's result %q: %w", line, err)
		}
		if seen[t.end] == nil {
			seen[t.end] = map[int64]bool{}
		}
		if !seen[t.end][page] {
			t.views += byEnd[t.end].views
			seen[t.end][page], byEnd[t.end] = true, t
		}
	}
	var totals []total
	for _, end := range slices.Sorted(maps.Keys(byEnd)) {
		if len(seen[end]) == pages {
			totals = append(totals, byEnd[end])
		}
	}
	return totals, nil
}
