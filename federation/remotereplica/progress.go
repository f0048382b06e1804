// SPDX-License-Identifier: Apache-2.0

// This file keeps a state that has gone back in time, as after the restore of its site, from replacing its newer replica.
// stateapi/replica/start.go has the rule.
//
// Each round tells the store how far the primary has come, and each hello lists the starts of the latest primaries. A replica that has more
// than the state becomes another history, and so a conflict like any other (history.go).

package remotereplica

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// progressInterval is how often the index and the ledger get the progress of running streams. After a crash of the gateway, a backup that
// was made within that time before the crash may pass for current.
const progressInterval = 10 * time.Second

var errReopened = errors.New("the state was opened again during its transfer")

// progressReader is an optional method of the shard.Replicator that replicates within the site.
type progressReader interface {
	Progress(name stateapi.Name) replica.Progress
}

func (c *Replicator) progressOf(name stateapi.Name) replica.Progress {
	if reader, ok := c.Copies.(progressReader); ok {
		return reader.Progress(name)
	}
	return replica.Progress{}
}

// withOwnStart returns the record with this primary's start. If the stored record lacks the start, Nimbus is asked to add it, so that the
// next primary can still show it if the other site is unreachable until then.
func (c *Replicator) withOwnStart(ctx context.Context, w replica.SetRecord) (replica.SetRecord, error) {
	start := c.progressOf(w.Def.Name).Start
	if start == (replica.Start{}) || slices.Contains(w.Starts, start) {
		return w, nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err := c.cluster.ReportCopies(ctx, replica.Report{Def: w.Def, From: c.self, Epoch: w.Config.Epoch, Start: start})
	return w.WithStart(start), err
}

// lists reports whether the hello has shown the start of the primary that sends a round.
func (h Hello) lists(p replica.Progress) bool {
	return p == replica.Progress{} || h.Record == nil || slices.Contains(h.Record.Starts, p.Start)
}

// forkIfAhead makes the entry another history if it has changes that a sender's state has lost, and reports whether it did.
func (e *entry) forkIfAhead(record *replica.SetRecord) bool {
	if record == nil || !e.exists() || e.Stamp.History == 0 {
		return false
	}
	if e.Stamp.History != record.Config.History.ID || !record.Lacks(e.Progress) {
		return false
	}
	e.Stamp = e.Stamp.Forked(e.Progress.Start)
	e.Sender = e.Stamp.History // The restored state uses epochs again, so the entry's epoch must not fence it.
	return true
}

// noteProgress records the progress of a complete replica's round. The caller holds mu.
func (d *Store) noteProgress(e *entry, p replica.Progress) {
	if p == (replica.Progress{}) || p == e.Progress {
		return
	}
	e.Progress = p
	if d.progressed.IsZero() {
		d.progressed = time.Now()
	}
}

// hasProgressToStore reports whether the index has lacked some progress for longer than delay. The caller holds mu.
func (d *Store) hasProgressToStore(delay time.Duration) bool {
	return !d.progressed.IsZero() && time.Since(d.progressed) >= delay
}
