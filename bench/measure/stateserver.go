// SPDX-License-Identifier: Apache-2.0

// This file has the rows about what a task waits for at the state server.

package measure

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

// restartEntries are as many entries as take 1 GB, see bench/statetable/restart.go.
const restartEntries = 4_000_000

func stateServerRows() []report.Row {
	row := func(id, title, series string, most float64, target string) report.Row {
		return report.Row{ID: id, Title: title, Gust: series, Unit: report.Seconds, Factor: most, Target: target}
	}
	const both = "prepare and commit of 10,000 dirty keys of 1 million, "
	return []report.Row{
		row("state-checkpoint", both+"no copy", "state-commits both", 5e-3, "under 5 ms"),
		row("state-checkpoint-copied", both+"one copy on another machine", "state-copied-commits both", 20e-3, "under 20 ms"),
		row("state-commit", "their commit alone, no copy, which holds the executor", "state-commits commit", 1e-3, "under 1 ms"),
		row("state-restart", "longest call while the state server, with 1 GB, is killed and started again", "state-restart blocked", 1, "at most 1 s"),
	}
}

// stateCommits times checkpoints; each is a sample. The journals are where the bench writes: on a disk, one should hope.
func stateCommits(ctx context.Context, r *Run, p *rig.StatePrograms) error {
	for _, of := range []struct {
		what string
		rows []string
	}{{"commits", []string{"state-checkpoint", "state-commit"}}, {"copied-commits", []string{"state-checkpoint-copied"}}} {
		if !r.wantsAny(of.rows...) {
			continue
		}
		if err := r.journaled(ctx, of.what, memoryEntries, p); err != nil {
			return err
		}
		for _, name := range []string{"prepare", "commit", "both"} {
			r.Say("state-%s: %s of 10,000 keys: median %.2f ms", of.what, name, report.Median(r.Samples["state-"+of.what+" "+name])*1000)
		}
	}
	return nil
}

func stateRestart(ctx context.Context, r *Run, p *rig.StatePrograms) error {
	if !r.Wanted["state-restart"] {
		return nil
	}
	if err := r.journaled(ctx, "restart", restartEntries, p, "--gust", r.Site.Gust); err != nil {
		return err
	}
	r.Say("state-restart: calls waited %.2f s", r.Samples["state-restart blocked"])
	return nil
}

// journaled takes the figures of a program that needs a directory on the disk.
func (r *Run) journaled(ctx context.Context, what string, entries int, p *rig.StatePrograms, more ...string) error {
	return r.Lock.Hold(ctx, func() error {
		dir := filepath.Join(r.Site.Dir, what)
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("make a folder: %w", err)
		}
		figures, err := p.Go(ctx, append([]string{"--what", what, "--entries", strconv.Itoa(entries), "--dir", dir}, more...)...)
		for _, f := range figures {
			r.Samples.Add("state-"+what+" "+f.Name, f.Value)
		}
		return err
	})
}
