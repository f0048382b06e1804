// SPDX-License-Identifier: Apache-2.0

// This file asks the listed hosts what they serve.

package ensemble

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"time"
)

// role is what answers on a host's client port.
type role int

const (
	roleNone    role = iota // nothing
	roleSingle              // a single server
	roleQuorum              // a member of a quorum
	roleVoting              // a member that takes part in an election
	roleWaiting             // a member that has never been in a quorum, and does not vote yet
)

const probeTimeout = 2 * time.Second

// roleIn reads an answer to the four-letter word srvr.
func roleIn(answer string) role {
	switch {
	case strings.Contains(answer, "Mode: leader"), strings.Contains(answer, "Mode: follower"):
		return roleQuorum
	case strings.Contains(answer, "Mode: standalone"), strings.HasPrefix(answer, "srvr is not answered"):
		return roleSingle
	case answer == waitingAnswer:
		return roleWaiting
	case strings.Contains(answer, "not currently serving requests"):
		return roleVoting
	}
	return roleNone
}

func (m *Member) probe(ctx context.Context, host string) role {
	deadline := time.Now().Add(probeTimeout)
	conn, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, "tcp", net.JoinHostPort(host, m.port))
	if err != nil {
		return roleNone
	}
	if m.clientTLS != nil {
		cfg := m.clientTLS.Clone()
		cfg.ServerName = host
		conn = tls.Client(conn, cfg)
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(deadline) // Each of these three fails by giving no answer.
	_, _ = io.WriteString(conn, "srvr")
	answer, _ := io.ReadAll(io.LimitReader(conn, 4096))
	return roleIn(string(answer))
}

func (m *Member) probeAll(ctx context.Context) []role {
	roles := make([]role, len(m.hosts))
	var probes sync.WaitGroup
	for i, host := range m.hosts {
		probes.Go(func() { roles[i] = m.probe(ctx, host) })
	}
	probes.Wait()
	return roles
}

// Ready returns nil if the member is part of a quorum. An empty member is also ready while the first host still runs the single server,
// because Kubernetes replaces that server only after the new pods are ready.
func (m *Member) Ready(ctx context.Context) error {
	if m.probe(ctx, m.hosts[m.self]) == roleQuorum {
		return nil
	}
	joined, err := hasJoined(m.dir)
	if err != nil {
		return err
	}
	if !joined && m.probe(ctx, m.hosts[0]) == roleSingle {
		return nil
	}
	const noQuorum = "this member is in no quorum; a majority must run and reach each other on the ports " + quorumPort + " and " + electionPort
	if !joined {
		return errors.New(noQuorum + "; a member without data also waits for the hosts that its log names; " + StaySingle)
	}
	return errors.New(noQuorum)
}
