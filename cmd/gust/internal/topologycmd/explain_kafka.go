// SPDX-License-Identifier: Apache-2.0

// This file is the part of "gust explain" about the Kafka spouts that feed kept state.

package topologycmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

type explainedKafka struct {
	// Feeds has the bolts with kept state that the spout's tuples reach.
	Feeds []string `json:"feeds"`
	// Repeats says what may count twice there.
	Repeats string `json:"repeats"`
	// Commits says how often the spout commits its offsets, unless it runs as on Storm.
	Commits string `json:"commits,omitempty"`
}

// kafkaSpoutsOf returns the spouts by id. Only a worker can tell whether it recognizes a spout, so its notice decides.
func kafkaSpoutsOf(ctx context.Context, nimbus *leader.Nimbus, id string, conf config.Conf, t *storm.StormTopology) map[string]*explainedKafka {
	feeds := slices.DeleteFunc(kafkaspout.Feeds(conf, t), func(f kafkaspout.Feed) bool { return len(f.Bolts) == 0 })
	if len(feeds) == 0 {
		return nil
	}
	flow, err := monitor.GetFlow.Ask(ctx, nimbus.NimbusClient, monitor.Query{ID: id})
	spouts := map[string]*explainedKafka{}
	for _, f := range feeds {
		spouts[f.Spout] = &explainedKafka{Feeds: f.Bolts, Repeats: repeatsOf(f, flow.Problems), Commits: commitsOf(f, conf)}
		if err != nil {
			spouts[f.Spout].Repeats = "What may count twice is unknown, because Nimbus has not given the workers' notices: " + err.Error()
		}
	}
	return spouts
}

func commitsOf(f kafkaspout.Feed, conf config.Conf) string {
	verdict := conf.Map(config.GustKafkaPositionPrompt)[f.Spout]
	why, _ := verdict.(string)
	switch {
	case f.Off:
		return ""
	case verdict == true:
		return "It may commit promptly, because no bolt behind it holds acked records in memory that is not kept"
	}
	return "It keeps its own commit period, so a crash repeats the records since its last commit, because " +
		cmp.Or(why, "an earlier release has admitted this version")
}

func repeatsOf(f kafkaspout.Feed, problems []monitor.Problem) string {
	if f.Off {
		return "It runs as on Storm, so what it reads again after an update, a migration or a crash counts twice, because " + config.GustKafkaPosition + " is false"
	}
	var notices []string
	for _, p := range problems {
		concerned := p.Component == f.Spout || slices.Contains(f.Bolts, p.Component)
		if p.Kind == "state-inexact" && concerned {
			notices = append(notices, p.Why, p.Advice)
		}
	}
	if notices != nil {
		return strings.TrimSuffix(strings.Join(notices, ". "), ".")
	}
	return "Its offsets are kept in step with that state, and no worker has reported otherwise. " +
		"A tuple may count twice if it fails, or if it is still pending at a crash, an update or a migration"
}

func printKafkaSpouts(out io.Writer, rows []explained) error {
	title := "\nKafka spouts\n"
	for _, row := range rows {
		if row.Kafka == nil {
			continue
		}
		line := fmt.Sprintf("%s feeds the state of %s. %s.", row.Component, strings.Join(row.Kafka.Feeds, ", "), row.Kafka.Repeats)
		if row.Kafka.Commits != "" {
			line += " " + row.Kafka.Commits + "."
		}
		if _, err := fmt.Fprintf(out, "%s  %s\n", title, termtext.Harmless(line)); err != nil {
			return err
		}
		title = ""
	}
	return nil
}
