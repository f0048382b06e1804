// SPDX-License-Identifier: Apache-2.0

// This file times one pass of the resource-aware scheduler, in gust and in Storm, on the same cluster.

package measure

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/nimbus/scheduler/schedulertest"
)

const (
	stockResourcePass = "stock resource-aware pass"
	gustResourcePass  = "gust resource-aware pass"
)

func resourcePass() Group {
	return Group{
		ID:   "resources",
		Name: "resource-aware scheduling",
		Rows: []report.Row{{
			ID: "resource-pass", Title: "resource-aware scheduling pass, 1,000 supervisors, 300 topologies",
			Stock: stockResourcePass, Gust: gustResourcePass, Unit: report.Seconds, Factor: 1.0 / 20, Target: "at most 1/20",
		}},
		Measure: func(ctx context.Context, r *Run) error {
			c, err := schedulertest.LargeResourceCase(1000, 300)
			if err != nil {
				return err
			}
			return r.Lock.Hold(ctx, func() error {
				if r.Side != "stock" {
					if err := timeGustPasses(r, c); err != nil {
						return err
					}
				}
				if r.Side != "gust" {
					return timeStockPasses(ctx, r, c)
				}
				return nil
			})
		},
	}
}

// timeGustPasses and timeStockPasses each discard a first pass as a warm-up, and require that every topology is placed.
func timeGustPasses(r *Run, c *schedulertest.ResourceCase) error {
	in, err := c.Input()
	if err != nil {
		return err
	}
	for rep := range r.Reps + 1 {
		began := time.Now()
		out, err := scheduler.Schedule(in)
		took := time.Since(began)
		if err != nil {
			return err
		}
		for _, o := range out.Topologies {
			if len(o.Unplaced) > 0 {
				return fmt.Errorf("gust has not placed %s: %s", o.ID, o.Status)
			}
		}
		if rep > 0 {
			r.Samples.AddTime(gustResourcePass, took)
			r.Say("%s: %v", gustResourcePass, took)
		}
	}
	return nil
}

func timeStockPasses(ctx context.Context, r *Run, c *schedulertest.ResourceCase) error {
	question, err := json.Marshal(c)
	if err != nil {
		return err
	}
	driver := filepath.Join(r.Site.Root, "compat-tests", "parity", "scheduler", "java", "org", "gust", "compat", "ResourceDriver.java")
	cmd := exec.CommandContext(ctx, r.Site.Java, "-Xmx1g", "-cp", filepath.Join(r.Site.Stock, "lib", "*"), driver)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(bytes.Repeat(append(question, '\n'), r.Reps+1)), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("run Storm's resource-aware scheduler: %w", err)
	}
	answers := json.NewDecoder(bytes.NewReader(out))
	for rep := range r.Reps + 1 {
		var a schedulertest.ResourceAnswer
		if err := answers.Decode(&a); err != nil {
			return fmt.Errorf("read the answer of Storm's scheduler: %w", err)
		}
		for _, t := range c.Topologies {
			if got := a.Topologies[t.ID]; len(got.Placed) != len(t.Executors) {
				return fmt.Errorf("stock has not placed %s: %s", t.ID, got.Status)
			}
		}
		if rep > 0 {
			r.Samples.Add(stockResourcePass, a.Seconds)
			r.Say("%s: %.3g s", stockResourcePass, a.Seconds)
		}
	}
	return nil
}
