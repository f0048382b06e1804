// SPDX-License-Identifier: Apache-2.0

// This file decides when a member that has never been in a quorum may vote. The package's comment gives the rule.

package ensemble

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// waitingAnswer is a waiting member's answer to srvr. It ends as that of Apache ZooKeeper without a quorum does, for the daemons' probes.
	waitingAnswer = "This member has never been in a quorum, and is not currently serving requests\n"
	// maxCallers limits the connections of a waiting member.
	maxCallers = 256

	admissionEvery = 500 * time.Millisecond
	// pollsPerReport is how many polls pass between two lines in the log of a waiting member.
	pollsPerReport = 60
)

// mayVote decides for the member with the index self, given what each host answers.
func mayVote(hosts []string, roles []role, self int, converted bool) (bool, error) {
	if i := slices.Index(roles[1:], roleSingle); i >= 0 {
		return false, notFirst(hosts[i+1])
	}
	serving := slices.Contains(roles, roleQuorum)
	if serving && converted {
		return false, errors.New("the other members have formed an ensemble without the single server's data on this host; " +
			"stop them, delete their directories and start all members again, or move this host's directory away if its data is obsolete")
	}
	if serving {
		return true, nil
	}
	if len(silentHosts(hosts, roles, self)) > 0 {
		return false, nil
	}
	// The hosts before this one count whether they vote already or not. Members that decide at the same time therefore agree.
	voters := self
	for _, later := range roles[self+1:] {
		if later == roleVoting {
			voters++
		}
	}
	majority := len(hosts)/2 + 1
	return voters < majority, nil
}

// silentHosts returns the other hosts that do not answer. Any of them may have the only copy of the cluster state.
func silentHosts(hosts []string, roles []role, self int) []string {
	var silent []string
	for i, host := range hosts {
		if i != self && roles[i] == roleNone {
			silent = append(silent, host)
		}
	}
	return silent
}

// awaitAdmission returns when the member may vote. Until then it answers the other members' probes on the client port.
func (m *Member) awaitAdmission(ctx context.Context, converted bool) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(m.bind, m.port))
	if err != nil {
		return fmt.Errorf("open %s: %w", config.StormZookeeperPort, err)
	}
	answering, stopAnswering := context.WithCancel(ctx)
	var server sync.WaitGroup
	defer server.Wait()
	defer stopAnswering()
	server.Go(func() { accept.Serve(answering, listener, maxCallers, m.answerProbe) })

	for poll := 0; ; poll++ {
		roles := m.probeAll(ctx)
		admitted, err := mayVote(m.hosts, roles, m.self, converted)
		if admitted || err != nil {
			return err
		}
		if poll%pollsPerReport == 0 {
			m.reportWait(silentHosts(m.hosts, roles, m.self))
		}
		if err := clock.Wait(ctx, admissionEvery); err != nil {
			return err
		}
	}
}

func (m *Member) reportWait(silent []string) {
	if len(silent) == 0 {
		m.log.Info("this member has never been in a quorum, and waits for others to form one; " + StaySingle)
		return
	}
	m.log.Warn("this member has never been in a quorum, and waits for others that may have the only copy of the cluster state; "+
		"start them with their disks, because an empty replacement gives up what its predecessor has stored; "+StaySingle, zap.Strings("hosts", silent))
}

// answerProbe answers srvr, and nothing else. A client then tries another member.
func (m *Member) answerProbe(conn net.Conn, _ func()) {
	if m.serverTLS != nil {
		conn = tls.Server(conn, m.serverTLS)
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(probeTimeout)) // If this fails, so does the read.
	var word [4]byte
	if _, err := io.ReadFull(conn, word[:]); err != nil {
		return
	}
	if string(word[:]) == "srvr" {
		_, _ = io.WriteString(conn, waitingAnswer) // The caller asks again.
	}
}
