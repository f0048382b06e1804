// SPDX-License-Identifier: Apache-2.0

// This file has what a site with several Nimbuses needs in addition.

package gustcluster

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

// Nimbuses returns the names of all Nimbuses.
func (s *Site) Nimbuses() []string {
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Standbys)), func(name string) bool { return name == Nimbus })
	return append([]string{Nimbus}, others...)
}

func (s *Site) nimbusHost(name string) string { return cmp.Or(s.Standbys[name], s.Center, "localhost") }

func (s *Site) seeds() (hosts []string) {
	for _, name := range s.Nimbuses() {
		hosts = append(hosts, s.nimbusHost(name))
	}
	return hosts
}

// Leader waits until the cluster's summary names exactly one leader, and returns its name.
func (s *Site) Leader(ctx context.Context) (leader string, err error) {
	err = testbed.Poll{Limit: 2 * startLimit, Every: askEvery}.Wait(ctx, "one leader", func() (bool, error) {
		info, err := s.Info(ctx)
		if err != nil {
			return false, nil //nolint:nilerr // a failover is what is waited out
		}
		leaders := slices.DeleteFunc(s.Nimbuses(), func(name string) bool {
			return !slices.ContainsFunc(info.Nimbuses, func(n *storm.NimbusSummary) bool { return n.IsLeader && n.Host == s.nimbusHost(name) })
		})
		if len(leaders) == 1 {
			leader = leaders[0]
		}
		return leader != "", nil
	})
	return leader, err
}

// listed waits until the leader lists a Nimbus that was just started, which may be the leader itself.
func (s *Site) listed(ctx context.Context, d *Daemon) error {
	began := time.Now()
	return testbed.Poll{Limit: 2 * startLimit, Every: askEvery}.Wait(ctx, d.Name+" to be listed", func() (bool, error) {
		info, err := s.Info(ctx)
		// The entry of the one before it may still be there.
		return err == nil && slices.ContainsFunc(info.Nimbuses, func(n *storm.NimbusSummary) bool {
			return n.Host == s.nimbusHost(d.Name) && time.Duration(n.UptimeSecs)*time.Second <= time.Since(began)+time.Second
		}), d.Ended()
	})
}
