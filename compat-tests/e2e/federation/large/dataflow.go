// SPDX-License-Identifier: Apache-2.0

// This file is a dataflow that sums the events of all sites in the first one.

package large

import (
	"context"
	"encoding/binary"
	"path/filepath"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
)

// These are in the dataflow's directory. The sources read slowly until there is finishFile.
const (
	outputDir  = "output"
	finishFile = "finish"
)

const (
	// eventsPerSite lasts for an hour at one event in each eventInterval.
	eventsPerSite = 18_000
	eventInterval = 200 * time.Millisecond
	window        = 2 * time.Second
	keys          = 4
)

type event struct {
	Key   int
	Value int64
}

// sum is a line of the output. Start is that of the window, in milliseconds.
type sum struct {
	Start int64
	event
}

// eventAt returns an event whose value is so irregular that no mix of losses and repeats goes unnoticed in a sum.
func eventAt(site int, index int64) (event, time.Time) {
	mixed := (uint64(index)<<8 + uint64(site) + 1) * 0x9e3779b97f4a7c15
	return event{Key: int(mixed >> 40 % keys), Value: int64(mixed >> 44)}, time.UnixMilli(index * eventInterval.Milliseconds())
}

// Dataflow returns a dataflow with a source in each site.
func Dataflow(dir string, sites []string) *dataflow.Dataflow {
	df := dataflow.New("sums")
	df.CheckpointInterval = time.Second
	df.KeyGroups = 1
	events := dataflow.FromSites(df, "events", sites, func(site string) dataflow.Source[event] {
		return &paced{finish: filepath.Join(dir, finishFile), site: slices.Index(sites, site)}
	}, dataflow.OutOfOrderness(0))
	keyed := dataflow.KeyBy(events, func(e event) int { return e.Key })
	sums := dataflow.Aggregate(keyed, "sum", dataflow.Tumbling(window), dataflow.Sum(func(e event) int64 { return e.Value }))
	lines := dataflow.Map(sums, func(r dataflow.Result[int, int64]) sum { return sum{r.Start.UnixMilli(), event{r.Key, r.Value}} })
	dataflow.To(lines, "files", files.Sink(filepath.Join(dir, outputDir), dataflow.JSON[sum]()), dataflow.InSite(sites[0]))
	return df
}

// paced is a source with one split. A copy of it is that split's reader.
type paced struct {
	finish string
	site   int
	next   int64
	due    time.Time
}

func (*paced) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "paced", Tasks: 1, Timestamps: true}, nil
}

func (*paced) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "only"}}, nil
}

func (p *paced) Open(context.Context, dataflow.Task) (dataflow.Reader[event], error) { return p, nil }
func (*paced) Close() error                                                          { return nil }

func (p *paced) Assign(_ dataflow.Split, position []byte) (dataflow.SplitReader[event], error) {
	next, _ := binary.Varint(position) // It is 0 if there is none.
	return &paced{finish: p.finish, site: p.site, next: next}, nil
}

func (p *paced) Read(out *dataflow.Output[event]) error {
	end := min(p.next+int64(out.Room()), eventsPerSite)
	if !exists(p.finish) {
		out.RetryAfter(eventInterval)
		if time.Now().Before(p.due) {
			return nil
		}
		end = min(p.next+1, end)
		p.due = time.Now().Add(eventInterval)
	}
	for ; p.next < end; p.next++ {
		out.EmitAt(eventAt(p.site, p.next))
	}
	if p.next == eventsPerSite {
		out.End()
	}
	return nil
}

func (p *paced) Position() ([]byte, error) { return binary.AppendVarint(nil, p.next), nil }
