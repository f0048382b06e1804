// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file answers Nimbus, which pushes assignments, and the workers, which ask for theirs.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/thrift/witness"
)

// service is the Thrift service on supervisor.thrift.port.
type service struct{ s *Supervisor }

var _ storm.Supervisor = (*service)(nil)

// SendSupervisorAssignments replaces the whole set of this host's assignments.
func (v *service) SendSupervisorAssignments(_ context.Context, assignments *storm.SupervisorAssignments) error {
	if assignments == nil {
		return errors.New("no assignments were sent")
	}
	v.s.log.Info("assignments were pushed", zap.Int("topologies", len(assignments.StormAssignment)))
	v.s.pushed(assignments.StormAssignment)
	return nil
}

// peering says how the workers of a topology address each other.
type peering struct {
	topologyID string
	// goOnly is set if it has no Java workers, and checksNames if those look for each other's hosts in their certificates.
	goOnly, checksNames bool
}

// notePeering is called for each worker that the port launches or adopts.
func (p *port) notePeering(t *localizer.Topology) {
	cmd := p.command(container.Command{Topology: container.Topology(*t)})
	p.peering.Store(&peering{topologyID: t.ID, goOnly: t.Conf.Has(config.GustTopologyEngines) && runsOnGoOnly(t), checksNames: cmd.ChecksHostNames()})
}

// GetLocalAssignmentForStorm tells a worker where its topology runs. A worker that gets an exception reads the cluster
// state instead, so this method need not.
func (v *service) GetLocalAssignmentForStorm(ctx context.Context, id string) (*storm.Assignment, error) {
	v.s.mu.Lock()
	a := v.s.assignments[id]
	var peers peering
	for _, p := range v.s.ports {
		if last := p.peering.Load(); last != nil && last.topologyID == id {
			peers = *last
		}
	}
	v.s.mu.Unlock()
	switch {
	case a != nil && peers.goOnly: // The workers of a dataflow name each other by their nodes.
		return a, nil
	case a != nil:
		return v.s.peerNames.Pin(ctx, a, v.s.id, peers.checksNames), nil
	}
	text := fmt.Sprintf("No local assignment assigned for storm: %s for node: %s", id, v.s.cfg.Hostname)
	return nil, &storm.NotAliveException{Msg: text}
}

// SendSupervisorWorkerHeartbeat changes nothing, as in Storm. Anybody can make this call, so a worker's liveness is read from its heartbeat file
// instead. The call fails for a topology that is not on this machine.
func (v *service) SendSupervisorWorkerHeartbeat(_ context.Context, heartbeat *storm.SupervisorWorkerHeartbeat) error {
	if heartbeat == nil {
		return errors.New("no heartbeat was sent")
	}
	if !v.s.board.serves(heartbeat.StormID) {
		return &storm.NotAliveException{Msg: heartbeat.StormID + " does not appear to be alive, you should probably exit"}
	}
	return nil
}

// livesTimeout limits the probe of another supervisor. After about that time, Nimbus decides without the answer.
const livesTimeout = time.Second

// lives reports whether another supervisor, by its id, answers this one. It fails if the address cannot be read, because a slow ZooKeeper
// is no evidence against that supervisor.
func (s *Supervisor) lives(ctx context.Context, id string) (bool, error) {
	if !isSupervisorID(id) {
		return false, nil
	}
	reading, cancel := context.WithTimeout(ctx, livesTimeout)
	defer cancel()
	info, err := s.state.Supervisor(reading, id)
	if err != nil || info == nil || info.GetServerPort() <= 0 {
		return false, err
	}
	calling, cancel := context.WithTimeout(ctx, livesTimeout)
	defer cancel()
	return witness.LivesWith(calling, s.peers, net.JoinHostPort(info.Hostname, strconv.Itoa(int(info.GetServerPort())))), nil
}

// isSupervisorID reports whether a supervisor could be registered under an id.
func isSupervisorID(id string) bool {
	_, err := znode.Child("", id)
	return err == nil && !strings.ContainsFunc(id, func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError })
}
