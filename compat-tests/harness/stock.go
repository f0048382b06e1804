// SPDX-License-Identifier: Apache-2.0

// This file runs stock Storm: ZooKeeper, Nimbus and Supervisor, one JVM each.

package harness

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/internal/testbed"
)

// Stock is Apache Storm as it is.
type Stock struct {
	base
}

var _ Cluster = (*Stock)(nil)

// NewStock prepares stock Storm that keeps all it writes in dir. More are
// entries of storm.yaml. It starts nothing.
func NewStock(dir string, more ...string) (*Stock, error) {
	home, err := StockHome()
	if err != nil {
		return nil, err
	}
	settings, err := newSettings(dir, more)
	if err != nil {
		return nil, err
	}
	return &Stock{base{settings: settings, home: home, running: map[Part]*testbed.Process{}}}, nil
}

// Kind is "stock".
func (s *Stock) Kind() string { return "stock" }

// Start brings the three daemons up, each when the one before it listens.
func (s *Stock) Start(ctx context.Context) error {
	if err := s.settings.write(); err != nil {
		return err
	}
	for _, part := range []Part{ZooKeeper, Nimbus, Supervisor} {
		if err := s.Restart(ctx, part); err != nil {
			return err
		}
	}
	return nil
}

// Restart brings one daemon up and waits until it listens.
func (s *Stock) Restart(ctx context.Context, part Part) error {
	var class string
	var port int
	switch part {
	case ZooKeeper:
		class, port = "org.apache.storm.command.DevZookeeper", s.settings.ZooKeeper
	case Nimbus:
		class, port = "org.apache.storm.daemon.nimbus.Nimbus", s.settings.Nimbus
	case Supervisor:
		class, port = "org.apache.storm.daemon.supervisor.Supervisor", s.settings.Supervisor
	}
	return s.startClass(ctx, part, class, "160m", port)
}

// startClass runs a main class with a heap size, and waits until it listens.
func (s *Stock) startClass(ctx context.Context, part Part, class, heap string, port int) error {
	argv, err := java(s.home, s.settings, heap, "lib", "", "-Dlogfile.name="+string(part)+".log",
		"-Dlog4j.configurationFile="+filepath.Join(s.home, "log4j2", "cluster.xml"), class)
	if err != nil {
		return err
	}
	served := s.nimbusStarts()
	p, err := s.launch("stock-"+string(part), []string{"STORM_CONF_DIR=" + s.settings.Conf()}, argv)
	if err != nil {
		return err
	}
	s.running[part] = p
	if part == Nimbus { // It opens its port for a moment to test it, seconds before it serves there.
		starting, cancel := context.WithTimeout(ctx, startLimit)
		defer cancel()
		if err := Await(starting, "Nimbus to start its server", func() (bool, error) { return s.nimbusStarts() > served, p.Ended() }); err != nil {
			return fmt.Errorf("start stock Storm: %w\n%s", err, testbed.Tail(p.Log))
		}
	}
	if err := s.listening(ctx, p, port); err != nil {
		return fmt.Errorf("start stock Storm: %w", err)
	}
	return nil
}

// nimbusStarts returns how often Storm's Nimbus has logged that it starts its server.
func (s *Stock) nimbusStarts() int {
	log, _ := os.ReadFile(filepath.Join(s.settings.Logs(), string(Nimbus)+".log")) // there is none before the first start
	return bytes.Count(log, []byte("Starting nimbus server"))
}

// Stop ends the daemons, Supervisor first so that it starts no worker anew,
// then its workers, which do not end with it.
func (s *Stock) Stop() error {
	for _, part := range []Part{Supervisor, Nimbus, ZooKeeper} {
		if p, ok := s.running[part]; ok {
			p.Stop()
			delete(s.running, part)
		}
	}
	return s.sweep()
}
