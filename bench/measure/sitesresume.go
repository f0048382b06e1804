// SPDX-License-Identifier: Apache-2.0

// This file breaks the link under the replication of a large state to another site, and counts the bytes that are sent afterwards.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	resumeID    = "sites-resume"
	resumeName  = "resume"
	resumeBytes = 512e6
	resumeEntry = 1024
	resumeBreak = 10 * time.Second
)

func resumeRow() report.Row {
	return report.Row{
		ID: resumeID, Title: "bytes sent after a link has been broken for 10 s under a state of 512 MB", Gust: resumeID,
		Stock: resumeID + " beside", Beside: "what has changed", Unit: report.Bytes, Factor: 3, Target: "at most 3 times",
	}
}

// resumption is the site near, whose state is replicated to its standby site far.
type resumption struct {
	*Run
	near, far *rig.Cluster
	link      *testbed.Forwarder
	reports   *sitestore.Store // those of far
}

func measureResume(ctx context.Context, r *Run) error {
	if !r.Wanted[resumeID] {
		return nil
	}
	return r.Lock.Hold(ctx, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, stepLimit)
		defer cancel()
		s := &resumption{Run: r}
		defer func() { err = errors.Join(err, s.stop()) }()
		if err := s.start(ctx); err != nil {
			return err
		}
		state, err := s.far.Connect(ctx)
		if err != nil {
			return err
		}
		defer state.Close()
		s.reports = sitestore.New(state)
		if err := s.fill(ctx); err != nil {
			return err
		}
		return s.measure(ctx)
	})
}

func (s *resumption) start(ctx context.Context) error {
	ports, err := testbed.Ports(2)
	if err != nil {
		return err
	}
	if s.link, err = testbed.NewForwarder(ctx, fmt.Sprint("127.0.0.1:", ports[1])); err != nil {
		return err
	}
	near, nearErr := s.Site.SiteConf("near", ports[0], "far", s.link.Addr())
	far, farErr := s.Site.SiteConf("far", ports[1], "near", "")
	if err := errors.Join(nearErr, farErr); err != nil {
		return err
	}
	near = append(near, "gust.site.standby: far", "gust.worker.cds.enabled: false")
	if s.near, err = s.Site.NewCluster(rig.Three, "near", rig.Shape{Slots: 1, Conf: near}); err != nil {
		return err
	}
	if s.far, err = s.Site.NewCluster(rig.Three, "far", rig.Shape{Hosts: []string{}, Conf: far}); err != nil {
		return err
	}
	for _, c := range []*rig.Cluster{s.far, s.near} {
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		if _, err := c.StartGateway(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *resumption) stop() (err error) {
	for _, c := range []*rig.Cluster{s.near, s.far} {
		if c != nil {
			err = errors.Join(err, c.Stop(), c.DropStateMemory(), os.RemoveAll(c.LocalDir()))
		}
	}
	if s.link != nil {
		s.link.Close()
	}
	return err
}

// fill submits a topology that fills its state, and then changes one entry for each tuple.
func (s *resumption) fill(ctx context.Context) error {
	bundle, err := s.Site.NewBundle(ctx)
	if err != nil {
		return err
	}
	topology := load{spouts: 1, workers: 1, pending: 1000, conf: map[string]any{
		"bench.rate": 1000, "bench.state.bytes": int64(resumeBytes), "bench.state.entry": resumeEntry, "bench.state.flush": true,
		"gust.topology.sites": map[string]string{"*": "near"}, "gust.state.standby": "lag",
	}}
	code := topology.topology(s.near.Kind, bundle)
	code.Bolts[keeperID] = &storm.Bolt{BoltObject: topology.own(s.near.Kind, ""), Common: shuffled(spoutID, common(1))}
	if err := s.submitLoad(ctx, s.near, bundle, resumeName, topology, code); err != nil {
		return err
	}
	err = testbed.Await(ctx, "the first change", time.Second, func() (bool, error) {
		changes, err := s.changes()
		return changes > 0, err
	})
	if err != nil {
		return err
	}
	return s.awaitSync(ctx, time.Now())
}

// changes counts the committed changes of entries.
func (s *resumption) changes() (count int64, _ error) {
	ledgers, err := s.near.Ledgers(resumeName, keeperID)
	for _, l := range ledgers {
		if len(l.Marks) > 0 {
			count += l.Marks[len(l.Marks)-1].Count
		}
	}
	return count, err
}

// awaitSync waits until the replica has been in sync after a time.
func (s *resumption) awaitSync(ctx context.Context, after time.Time) error {
	return testbed.Await(ctx, "the replica to be in sync", 250*time.Millisecond, func() (bool, error) {
		last, err := s.reports.Report(ctx)
		for _, part := range last.Parts {
			for _, c := range part.Copies {
				if part.Site == last.Site && c.Whole && last.Time-c.BehindMs > after.UnixMilli() {
					return true, nil
				}
			}
		}
		return false, err
	})
}

// measure stops the changes before the link is back, so that only those of the break are compared.
func (s *resumption) measure(ctx context.Context) error {
	s.link.Break()
	whole := s.link.Forwarded()
	before, err := s.changes()
	if err := errors.Join(err, pause(ctx, resumeBreak)); err != nil {
		return err
	}
	if err := s.near.Command(ctx, "storm", "deactivate", resumeName); err != nil {
		return err
	}
	s.link.Restore()
	if err := s.awaitSync(ctx, time.Now().Add(time.Second)); err != nil {
		return err
	}
	sent := s.link.Forwarded() - whole
	after, err := s.changes()
	changed := (after - before) * resumeEntry
	s.Samples.Add(resumeID, float64(sent))
	s.Samples.Add(resumeID+" beside", float64(changed))
	s.Say("%s: %.0f MB were sent before the break, and %.1f MB after it for %.1f MB of changes", resumeID, float64(whole)/1e6, float64(sent)/1e6, float64(changed)/1e6)
	return err
}
