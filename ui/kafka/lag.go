// SPDX-License-Identifier: Apache-2.0

// This file finds the Kafka spouts of a topology, and shares out time and turns among them.

package kafka

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// maxSpouts of one topology are asked for.
	maxSpouts = 64
	// spoutsAtOnce are those of one topology, maxAsking those of all: a topology whose brokers hang leaves turns to the others.
	spoutsAtOnce = 4
	maxAsking    = 16
)

// Lag is what Storm's route says of one spout. It has a Result or an Error.
type Lag struct {
	Spout string `json:"spoutId"`
	Type  string `json:"spoutType"`
	// Result lacks a topic that does not exist.
	Result Topics `json:"spoutLagResult,omitzero"`
	Error  string `json:"errorInfo,omitempty"`
}

// Topics has offsets by topic and partition.
type Topics map[string]map[int32]Offsets

// Offsets are those of a group in one partition. Committed is -1 before the first commit; Lag is Head less Committed even then, as in Storm.
type Offsets struct {
	Committed int64 `json:"consumerCommittedOffset"`
	Head      int64 `json:"logHeadOffset"`
	Lag       int64 `json:"lag"`
}

// Monitor asks Kafka. It is safe for use by several goroutines.
type Monitor struct {
	stores []string
	turns  chan struct{}
}

// New makes a Monitor of a daemon's or a command's conf, which says what files a spout may name.
func New(conf config.Conf) *Monitor {
	return &Monitor{stores: conf.Strings(config.GustUiLagStores), turns: make(chan struct{}, maxAsking)}
}

// Lags has an entry for each Kafka spout, by its id. ctx needs a deadline; a spout whose brokers have not answered by then has an Error.
func (m *Monitor) Lags(ctx context.Context, t *storm.StormTopology) map[string]*Lag {
	lags := map[string]*Lag{}
	var group errgroup.Group
	group.SetLimit(spoutsAtOnce)
	for _, id := range slices.Sorted(maps.Keys(t.Spouts)) {
		conf := propertiesOf(t.Spouts[id])
		if conf == nil {
			continue
		}
		lag := &Lag{Spout: id, Type: "KAFKA"}
		lags[id] = lag
		if len(lags) > maxSpouts {
			lag.Error = fmt.Sprintf("%sonly %d spouts of a topology are queried", unable, maxSpouts)
			continue
		}
		group.Go(func() (err error) {
			if lag.Result, err = m.ask(ctx, conf); err != nil {
				lag.Result, lag.Error = nil, unable+err.Error()
			}
			return nil
		})
	}
	_ = group.Wait() // faults are in the lags
	return lags
}

// LagsWith is Lags for a topology with a conf. It asks no broker for a spout whose properties gust.kafka.spouts replaces, because the spout's
// own conf then names the wrong ones.
func (m *Monitor) LagsWith(ctx context.Context, t *storm.StormTopology, conf config.Conf) map[string]*Lag {
	settings := config.Conf(conf.Map(config.GustKafkaSpouts))
	isReplaced := func(id string, spout *storm.SpoutSpec) bool {
		return propertiesOf(spout) != nil && len(settings.Map("*"))+len(settings.Map(id)) > 0
	}
	others := storm.StormTopology{Spouts: maps.Clone(t.Spouts)}
	maps.DeleteFunc(others.Spouts, isReplaced)
	lags := m.Lags(ctx, &others)
	for id, spout := range t.Spouts {
		if isReplaced(id, spout) {
			lags[id] = &Lag{Spout: id, Type: "KAFKA", Error: unable + config.GustKafkaSpouts + " replaces its properties; read the lag with Kafka's tools"}
		}
	}
	return lags
}

// unable is how an errorInfo of Storm's begins, which scripts look for.
const unable = "Unable to get offset lags for kafka. Reason: "

func (m *Monitor) ask(ctx context.Context, conf properties) (Topics, error) {
	select {
	case m.turns <- struct{}{}:
		defer func() { <-m.turns }()
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("timed out while querying the brokers of other spouts: %w", ctx.Err())
	}
	s, err := conf.spout(m.stores)
	if err != nil {
		return nil, err
	}
	return s.offsets(ctx)
}
