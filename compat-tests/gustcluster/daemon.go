// SPDX-License-Identifier: Apache-2.0

// This file starts and kills single daemons.

package gustcluster

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// startLimit bounds a daemon's start on a busy machine.
	startLimit = time.Minute
	// askEvery is the pause between two evaluations of a condition that calls a daemon.
	askEvery = 50 * time.Millisecond
)

// Daemon is a process that was started. Its log is appended to over all its starts.
type Daemon = testbed.Process

// StartDaemon starts a daemon, for the first time or again, and waits until it answers. args are further flags.
func (s *Site) StartDaemon(ctx context.Context, name string, args ...string) error {
	served := s.stockNimbusStarts()
	d, err := s.Launch(name, args...)
	if err != nil {
		return err
	}
	poll := testbed.Poll{Limit: startLimit, Explain: func() string { return testbed.Tail(d.Log) }}
	if s.Plain {
		poll.Limit += startLimit / 2
	}
	// ZooKeeper listens before it has read its files.
	ready := map[string]string{Dev: "gust ready", Gateway: "gateway listens", UI: "REST API is served", DRPC: "DRPC is served", ZooKeeper: "\tserving\t"}[name]
	switch {
	case ready != "" && !s.Stock[name]:
		return poll.Wait(ctx, name+" to be ready", func() (bool, error) { return strings.Contains(d.Output(), ready), d.Ended() })
	case s.Plain:
		return poll.Wait(ctx, name+" to listen", func() (bool, error) {
			// Storm's Nimbus opens its port for a moment to test it, seconds before it serves there.
			early := name == Nimbus && s.Stock[name] && s.stockNimbusStarts() == served
			return !early && Listens(ctx, s.Port(name)), d.Ended()
		})
	case s.Standbys != nil && slices.Contains(s.Nimbuses(), name):
		return s.listed(ctx, d)
	case name == Nimbus:
		return s.answering(ctx, d)
	default:
		return s.registered(ctx, d)
	}
}

// Port returns the main port of ZooKeeper, Nimbus, gust dev or a supervisor.
func (s *Site) Port(daemon string) int {
	switch daemon {
	case ZooKeeper:
		return s.ZooKeeperPort
	case Nimbus, Dev:
		return s.NimbusPort
	default:
		return s.SupervisorPort(daemon)
	}
}

// Listens reports whether a port on loopback accepts a connection.
func Listens(ctx context.Context, port int) bool {
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", port))
	return err == nil && conn.Close() == nil
}

// Launch starts a daemon and waits for nothing. args are further flags.
func (s *Site) Launch(name string, args ...string) (*Daemon, error) {
	argv := []string{s.Binary, name}
	switch name {
	case Dev:
		argv = append(argv, "--dir", cmp.Or(s.DevDir, s.Dir), "--config", filepath.Join(s.ConfDir(Dev), "storm.yaml"))
	case ZooKeeper:
		argv = append(argv, "--dir", s.StateDir())
	case Nimbus, Gateway, UI, DRPC:
	default:
		argv[1] = Supervisor
	}
	if s.Standbys != nil && slices.Contains(s.Nimbuses(), name) {
		argv = []string{s.Binary, Nimbus, "--bind", s.nimbusHost(name)}
	}
	if s.Stock[name] {
		var err error
		if argv, err = s.stockCommand(name, s.StockClass(name)); err != nil {
			return nil, err
		}
	}
	return s.LaunchCommand(name, append(argv, args...))
}

// LaunchCommand is Launch with a command line of the caller's.
func (s *Site) LaunchCommand(name string, argv []string) (*Daemon, error) {
	if s.Umask != nil {
		argv = append([]string{"sh", "-c", fmt.Sprintf(`umask %03o; exec "$@"`, *s.Umask), "sh"}, argv...)
	}
	c := testbed.Command{
		Name: name, Log: filepath.Join(s.Dir, name+".out"), Argv: slices.Concat(s.Under[name], argv),
		Env: append([]string{"STORM_HOME=" + s.Home}, s.Env...),
	}
	if name != Dev || s.DevDir == "" {
		c.Env = append(c.Env, "STORM_CONF_DIR="+s.ConfDir(name))
	}
	if s.Clock != nil {
		c.Env = append(c.Env, s.Clock.env()...)
	}
	if s.HostDir != nil {
		c.Dir = s.HostDir(name)
	}
	d, err := testbed.Start(c)
	if err != nil {
		return nil, err
	}
	s.unlist(name)
	s.daemons[name], s.order = d, append(s.order, name)
	return d, nil
}

// Kill is kill -9 of one daemon. Its workers stay.
func (s *Site) Kill(name string) error {
	if !slices.Contains(s.order, name) {
		return fmt.Errorf("kill %s: it does not run", name)
	}
	s.daemons[name].Kill()
	s.unlist(name)
	return nil
}

func (s *Site) unlist(name string) {
	s.order = slices.DeleteFunc(s.order, func(other string) bool { return other == name })
}
