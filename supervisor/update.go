// SPDX-License-Identifier: Apache-2.0

// This file prepares ports for the next version of a topology, and tells Nimbus when the old version's workers are gone. Nothing is
// stored, because Nimbus repeats its call until the update has ended.

package supervisor

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/runtimes/pyenv"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// prepareUpdate passes each port its part of a preparation, and combines their answers.
func (s *Supervisor) prepareUpdate(ctx context.Context, r update.Preparation) (all update.Readiness, _ error) {
	for number, a := range r.Workers {
		if a == nil || a.TopologyID != r.Topology || slices.Contains(a.Executors, nil) {
			return all, extension.WithCode(extension.Invalid, fmt.Errorf("the worker for port %d is malformed", number))
		}
		if err := checkAssignment(a.TopologyID, &storm.Assignment{Owner: a.Owner}); err != nil {
			return all, extension.WithCode(extension.Invalid, err)
		}
	}
	ports, unsure := s.portsFor(r)
	all.Fetching, all.Previous = unsure && len(r.Workers) > 0, unsure && r.Previous != ""
	answers := make(chan update.Readiness, len(ports))
	for _, p := range ports {
		p.post(func() slot.Event {
			answers <- p.prepareUpdate(r)
			return nil
		})
	}
	for range ports {
		select {
		case a := <-answers:
			all.Fetching, all.Warming, all.Previous = all.Fetching || a.Fetching, all.Warming || a.Warming, all.Previous || a.Previous
			all.Obstacle, all.Failures = max(all.Obstacle, a.Obstacle), max(all.Failures, a.Failures)
		case <-ctx.Done():
			return all, ctx.Err()
		}
	}
	return all, nil
}

// portsFor returns all ports, including the configured ones that a preparation is the first to use. unsure is true if this supervisor has
// only just started, and cannot tell yet what it runs.
func (s *Supervisor) portsFor(r update.Preparation) (ports []*port, unsure bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.assignments[r.Previous] != nil {
		s.askNow() // The push that removes it may have been lost.
	}
	if s.start == nil || !s.cleared || s.assignments == nil {
		return nil, true
	}
	for number := range r.Workers {
		if s.cfg.Enabled && slices.Contains(s.cfg.Ports, number) {
			s.port(number)
		}
	}
	return slices.Collect(maps.Values(s.ports)), false
}

// prepareUpdate runs in the port's goroutine. A port that prepares for another topology counts as ready, because it would only be slower.
// Another version of the same topology gives way, because Nimbus has dropped it, and its withdrawal may arrive later or never.
func (p *port) prepareUpdate(r update.Preparation) (answer update.Readiness) {
	for _, a := range [...]*storm.LocalAssignment{p.machine.Wanted(), p.machine.Current()} {
		answer.Previous = answer.Previous || a != nil && a.TopologyID == r.Previous
	}
	had, next := p.machine.Successor(), r.Workers[p.number]
	renews := had != nil && had.TopologyID == r.Topology
	begins := next != nil && (had == nil || update.NameOf(had.TopologyID) == update.NameOf(r.Topology))
	if p.stopping || !renews && !begins {
		return answer
	}
	p.step(slot.Succession{Assignment: next})
	if p.machine.Successor() == nil {
		return answer
	}
	if !renews {
		p.log.Info("preparing for the next version of a topology", zap.String("topology_id", r.Topology))
	}
	p.successorUntil = time.Now().Add(update.Lease)
	standby, readiness := p.standbys[p.machine.StandbyJVM()], p.machine.Readiness()
	answer.Fetching, answer.Warming = readiness == slot.Unready, readiness == slot.Twinning && (standby == nil || !standby.warm.Load())
	why, failures := p.machine.SuccessorObstacle()
	answer.Obstacle = rootcause.Abridged(why, monitor.LongestObstacle)
	answer.Failures = failures
	return answer
}

// expireSuccessor discards what the port has prepared for an update of which Nimbus no longer speaks.
func (p *port) expireSuccessor() {
	if p.machine.Successor() != nil && time.Now().After(p.successorUntil) {
		p.step(slot.Succession{})
	}
}

// programOf returns the command that runs the Go program of a topology whose files are on this machine.
func (c Config) programOf(ctx context.Context, topologyID string) (*exec.Cmd, error) {
	if err := checkAssignment(topologyID, &storm.Assignment{}); err != nil {
		return nil, err
	}
	conf, err := localstate.ReadConf(c.Layout.Topology(topologyID))
	if err != nil {
		return nil, err
	}
	name := conf.String(config.GustTopologyGoBinary, "")
	if !filepath.IsLocal(name) {
		return nil, fmt.Errorf("topology %s has no program among its resources", topologyID)
	}
	user, err := c.Users.Of(conf.String(config.TopologySubmitterUser, ""))
	if err != nil {
		return nil, err
	}
	dir := c.Layout.TopologyResources(topologyID)
	if err := makeExecutable(dir, name); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(dir, name))
	cmd.Dir, cmd.SysProcAttr, cmd.Env = dir, user.Process(), user.Environ(c.inherited())
	for key, value := range pyenv.Variables(conf.Map(config.TopologyEnvironment)) {
		cmd.Env = append(cmd.Env, key+"="+value)
	}
	return cmd, nil
}
