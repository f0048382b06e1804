// SPDX-License-Identifier: Apache-2.0

package flow

// This file defines the variant of a Job that has a source in each of several sites.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/examples/ysb/ads"
	"github.com/gust-stream/gust/internal/disk/atomicfile"
)

// Spread says where a job runs. Each of its sources has one split, and the same events.
type Spread struct {
	// From has the sites of the sources, and To is that of the counts. If To is empty, everything runs in one cluster.
	From []string
	To   string
	// Send says what crosses to it: "" for partial counts, or Views or Events.
	Send string
	// Local adds counts of the first site alone, whose sink writes to Job.LocalDir.
	Local bool
}

// The whole events that a site can send in place of partial counts: those that pass the filter, or all.
const (
	Views  = "views"
	Events = "events"
)

// LocalDir returns the directory with the results of Spread.Local.
func (j Job) LocalDir() string { return filepath.Join(j.Dir, "local") }

// in returns the job as the source of one site sees it.
func (j Job) in(site string) Job {
	j.Spread, j.Sources, j.site = nil, 1, site
	return j
}

func (j Job) addSpread(df *dataflow.Dataflow) {
	s, w := j.Spread, j.in("").workload()
	place := func(site string) (option dataflow.Option) {
		if s.To != "" {
			option = dataflow.InSite(site)
		}
		return option
	}
	var streams []dataflow.Stream[ads.Event]
	for _, site := range s.From {
		streams = append(streams, dataflow.From(df, "events-"+site, source{j.in(site), w}, dataflow.OutOfOrderness(0), place(site)))
	}
	events := dataflow.Union(streams[0], streams[1:]...)
	count := func(events dataflow.Stream[ads.Event], name string) dataflow.Stream[result] {
		byCampaign := dataflow.KeyBy(events, func(e ads.Event) int64 { return w.Campaigns[e.Ad] })
		return dataflow.Aggregate(byCampaign, name, dataflow.Tumbling(j.Window), dataflow.Count[ads.Event]())
	}
	isView := func(e ads.Event) bool { return e.Type == ads.View }
	var counts dataflow.Stream[result]
	switch df.DisableCombiner = s.Send != ""; s.Send {
	case Views:
		counts = count(dataflow.Filter(events, isView), "counts")
	case Events:
		counts = count(events, "counts")
	default:
		counts = w.Count(events, j.Window)
	}
	if s.To != "" {
		counts.InSite(s.To)
	}
	dataflow.To(counts, "out", sink{j, j.Dir})
	if s.Local {
		dataflow.To(count(dataflow.Filter(streams[0], isView), "local"), "local-out", sink{j, j.LocalDir()})
	}
}

func (j Job) readFile() string { return filepath.Join(j.Dir, "read-"+j.site) }

// noteRead records how many events the source of a site has read in all.
func (j Job) noteRead(events int64) error {
	return atomicfile.Write(j.readFile(), j.readFile()+".new", 0o644, strconv.AppendInt(nil, events, 10))
}

// Ended returns the number of events that the sources of a job with a Spread have read, and what the values of all results add up to.
// Both are 0 until all sources have ended.
func (j Job) Ended() (events, total int64, _ error) {
	var own []Job
	for _, site := range j.Spread.From {
		one := j.in(site)
		text, err := os.ReadFile(one.readFile())
		if errors.Is(err, os.ErrNotExist) {
			return 0, 0, nil
		}
		if err == nil {
			one.Each, err = strconv.ParseInt(string(text), 10, 64)
		}
		if err != nil {
			return 0, 0, fmt.Errorf("read the number of events of site %s: %w", site, err)
		}
		own = append(own, one)
	}
	for _, one := range own {
		events, total = events+one.Each, total+one.Total()
	}
	if j.Spread.Send == Events {
		total = events
	}
	return events, total, nil
}
