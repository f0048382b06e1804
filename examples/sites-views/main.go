// SPDX-License-Identifier: Apache-2.0

package main

// This file has the whole job.

import (
	"os"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/avro"
	"github.com/gust-stream/gust/dataflow/postgres"
	"github.com/gust-stream/gust/program"
)

type ad struct {
	Time     time.Time `avro:"time"`
	Type     string    `avro:"type"`
	Campaign string    `avro:"campaign"`
}

type tally struct{ Views int64 }

type row struct {
	Campaign string
	Start    time.Time
	tally
}

func add(t tally, a ad) tally {
	if a.Type == "view" {
		t.Views++
	}
	return t
}

func merge(a, b tally) tally { return tally{a.Views + b.Views} }

func main() {
	df, env := dataflow.New("views"), map[string]any{}
	df.Conf["topology.environment"] = env // The workers get the settings of the submit.
	setting := func(name string) string { env[name] = os.Getenv(name); return os.Getenv(name) }

	ads := dataflow.FromSites(df, "ads", []string{"eu", "us", "asia"}, func(site string) dataflow.Source[ad] {
		format := avro.Format[ad](kafka.Registry{URL: setting("REGISTRY_" + site)})
		return kafka.Source(kafka.Brokers(setting("BROKERS_"+site)), "ads-"+site, format)
	}, dataflow.EventTime(func(a ad) time.Time { return a.Time }, 2*time.Second))
	byCampaign := dataflow.KeyBy(ads, func(a ad) string { return a.Campaign })
	counts := dataflow.Aggregate(byCampaign, "count", dataflow.Tumbling(10*time.Second),
		dataflow.NewAggregator(add, merge, func(t tally) tally { return t }))
	rows := dataflow.Map(counts, func(r dataflow.Result[string, tally]) row { return row{r.Key, r.Start, r.Value} })
	dataflow.To(rows, "out", postgres.Insert[row](postgres.Server{URL: setting("DATABASE")}, "counts"), dataflow.InSite("eu"))
	program.Main(df.Topology())
}
