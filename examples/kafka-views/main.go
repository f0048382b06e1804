// SPDX-License-Identifier: Apache-2.0

package main

// This file has the whole job.

import (
	"os"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/program"
)

type event struct {
	Time     time.Time `json:"time"`
	Type     string    `json:"type"`
	Campaign string    `json:"campaign"`
}

func main() { program.Main(job(os.Getenv("BROKERS")).Topology()) }

func job(brokers string) *dataflow.Dataflow {
	df, cluster := dataflow.New("views"), kafka.Brokers(brokers)
	df.Conf["topology.environment"] = map[string]any{"BROKERS": brokers} // for the workers of a cluster

	events := dataflow.From(df, "ads", kafka.Source(cluster, "ads", dataflow.JSON[event]()),
		dataflow.EventTime(func(e event) time.Time { return e.Time }, 2*time.Second))
	views := dataflow.Filter(events, func(e event) bool { return e.Type == "view" })
	byCampaign := dataflow.KeyBy(views, func(e event) string { return e.Campaign })
	counts := dataflow.Aggregate(byCampaign, "count", dataflow.Tumbling(10*time.Second), dataflow.Count[event]())
	dataflow.To(counts, "out", kafka.Sink(cluster, "counts", dataflow.JSON[dataflow.Result[string, int64]]()))
	return df
}
