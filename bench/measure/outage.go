// SPDX-License-Identifier: Apache-2.0

// This file measures how long a stateful topology stands still when its machine is lost, on stock with Redis and on gust.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

const (
	// detectionSecs is the silence after which both sides give a machine up.
	detectionSecs = 5
	// launchSecs is for how long stock believes in a new worker without a sign of it. The loss comes later.
	launchSecs = 30
	// outagePeers is how many supervisors of gust have copies.
	outagePeers = 8
)

func outage() Group {
	return Group{ID: "outage", Name: "outage of a stateful topology", Measure: measureOutage, Rows: []report.Row{{
		ID: "state-outage", Title: "kill -9 of the machine of a word count with 512 MB of state until words are committed and acked on another, detection 5 s on both",
		Stock: "state-outage stock", Gust: "state-outage gust", Beside: "Redis state", Unit: report.Seconds, Target: "printed",
	}}}
}

// detectionAlike are lines of storm.yaml. Stock finds a loss at its ticks, so they are as short as they can be.
func detectionAlike(kind rig.Kind) []string {
	if kind.IsGust() {
		return []string{fmt.Sprint("gust.nimbus.detection.timeout.secs: ", detectionSecs)}
	}
	return []string{
		fmt.Sprint("nimbus.task.timeout.secs: ", detectionSecs), fmt.Sprint("storm.zookeeper.session.timeout: ", detectionSecs*1000),
		fmt.Sprint("supervisor.worker.timeout.secs: ", detectionSecs), fmt.Sprint("nimbus.task.launch.secs: ", launchSecs),
		"nimbus.monitor.freq.secs: 1", "supervisor.monitor.frequency.secs: 1",
	}
}

func measureOutage(ctx context.Context, r *Run) error {
	for rep := range r.LongReps {
		for _, kind := range []rig.Kind{rig.Stock, rig.Three} {
			if r.skips(kind) {
				continue
			}
			shape := rig.Shape{Slots: 1, Hosts: []string{"localhost", "127.0.0.2"}, Conf: detectionAlike(kind)}
			for kind.IsGust() && len(shape.Hosts) <= outagePeers { // to stock more supervisors would only be more JVMs
				shape.Hosts = append(shape.Hosts, fmt.Sprint("127.0.0.", len(shape.Hosts)+1))
			}
			if err := r.with(ctx, kind, shape, func(c *rig.Cluster) error {
				took, err := r.standStill(ctx, c)
				if err == nil {
					r.Samples.AddTime("state-outage "+sideOf(kind), took)
					r.Say("run %d: %s: words are acked again after %.2f s", rep+1, kind, took.Seconds())
				}
				return err
			}); err != nil {
				return err
			}
		}
	}
	r.note("state-outage", "Redis is not on the machine that is lost, so stock fetches nothing; its Nimbus and supervisors tick every second, not every 10 and 3")
	return nil
}

// standStill runs the word count, loses its machine, and gives the time until the next ack.
func (r *Run) standStill(ctx context.Context, c *rig.Cluster) (time.Duration, error) {
	const name, ledgers = "outage", "outage/spout"
	filled := filepath.Join(c.Out(), "filled") // once it is there, a bolt that finds no words fails
	conf := []string{"topology.state.provider=io.github.guststream.state.KeyValueStateProvider"}
	if !c.Kind.IsGust() {
		redis, err := r.Site.NewRedis(ctx)
		if err != nil {
			return 0, err
		}
		defer redis.Kill()
		conf = redis.Conf()
	}
	conf = append(conf, "compat.out="+filepath.Join(c.Out(), name), "bench.words=1000", "bench.rate=1000", "bench.filled="+filled,
		fmt.Sprint("bench.ballast.mb=", lostBytes>>20))
	if _, err := c.Start(ctx); err != nil {
		return 0, err
	}
	if err := c.SubmitByJar(ctx, rig.StateMain, name, conf...); err != nil {
		return 0, err
	}
	limited, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	before, err := c.AwaitAck(limited, ledgers, time.Time{})
	if err != nil {
		return 0, err
	}
	if err := errors.Join(os.WriteFile(filled, nil, 0o600), pause(ctx, launchSecs*time.Second)); err != nil {
		return 0, err
	}
	return moveAway(ctx, c, ledgers, before)
}
