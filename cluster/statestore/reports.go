// SPDX-License-Identifier: Apache-2.0

// This file holds the reports that supervisors send to Nimbus.

package statestore

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Report is a supervisor's pending report to Nimbus, with the version of the znode from which it was read.
type Report struct {
	replica.Report
	changes int32
}

func (r Report) node() string { return reportsDir + "/" + reportName(r.Report) }

func reportName(r replica.Report) string { return r.Def.Key() + "&" + string(r.From) }

// SendReport sends Nimbus a report on a state. It replaces the same supervisor's pending report on that state.
func (s *Store) SendReport(ctx context.Context, report replica.Report) error {
	return s.setIfChanged(ctx, reportsDir, reportName(report), report)
}

// setIfChanged stores a value in a child of dir, unless the child already holds it.
func (s *Store) setIfChanged(ctx context.Context, dir, name string, value any) error {
	node, err := znode.Child(dir, name)
	if err != nil {
		return err
	}
	data, err := znode.PackJSON(value)
	if err != nil {
		return err
	}
	known, err := s.nodes.Get(ctx, node)
	if err != nil || slices.Equal(known, data) {
		return err // an identical report is pending, and a read is cheaper than a write
	}
	return s.nodes.Set(ctx, node, data)
}

// Reports returns all reports that Nimbus has not answered. It logs and skips a report that cannot be decoded.
func (s *Store) Reports(ctx context.Context) (reports []Report, err error) {
	err = znode.EachJSON(ctx, s.nodes, reportsDir, func(_ string, report replica.Report, changes int32) {
		reports = append(reports, Report{report, changes})
	})
	return reports, err
}

// WatchReports calls changed at once and whenever a report is added or removed, until ctx ends.
func (s *Store) WatchReports(ctx context.Context, changed func()) error {
	return s.nodes.WatchChildren(ctx, reportsDir, changed)
}

// WithdrawReports removes a supervisor's pending reports. Records that are read afterwards reflect all of its reports that Nimbus will ever
// answer.
func (s *Store) WithdrawReports(ctx context.Context, supervisorID string) error {
	reports, err := s.Reports(ctx)
	if err != nil {
		return err
	}
	for _, r := range reports {
		if string(r.From) != supervisorID {
			continue
		}
		if err := s.nodes.Remove(ctx, r.node()); err != nil {
			return err
		}
	}
	return nil
}
