// SPDX-License-Identifier: Apache-2.0

// This file runs Apache Storm's daemons in place of gust's.

package gustcluster

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// Kind returns "gust", "stock" or "mixed", for messages.
func (s *Site) Kind() string {
	switch s.stockDaemons() {
	case 0:
		return "gust"
	case len(s.names()):
		return "stock"
	default:
		return "mixed"
	}
}

func (s *Site) stockDaemons() int {
	return len(slices.DeleteFunc(s.names(), func(name string) bool { return !s.Stock[name] }))
}

// Swap kills a daemon, and starts the other implementation of it on the same directories.
func (s *Site) Swap(ctx context.Context, name string) error {
	if err := s.Kill(name); err != nil {
		return err
	}
	s.Stock[name] = !s.Stock[name]
	return s.StartDaemon(ctx, name)
}

// StartClass runs another main class on Storm's class path as a daemon of the site, and waits until it listens on a port.
func (s *Site) StartClass(ctx context.Context, name, class string, port int) error {
	argv, err := s.stockCommand(name, class)
	if err != nil {
		return err
	}
	d, err := s.LaunchCommand(name, argv)
	if err != nil {
		return err
	}
	poll := testbed.Poll{Limit: 2 * startLimit, Explain: d.Output}
	return poll.Wait(ctx, name+" to listen", func() (bool, error) { return Listens(ctx, port), d.Ended() })
}

// StockClass returns the main class of a daemon in Apache Storm.
func (s *Site) StockClass(name string) string {
	switch {
	case name == ZooKeeper:
		return "org.apache.storm.command.DevZookeeper"
	case slices.Contains(s.Nimbuses(), name):
		return "org.apache.storm.daemon.nimbus.Nimbus"
	default:
		return "org.apache.storm.daemon.supervisor.Supervisor"
	}
}

func (s *Site) stockCommand(name, class string) ([]string, error) {
	home, err := testbed.Stock()
	return []string{
		harness.Java(), "-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dstorm.home=" + home, "-Dstorm.log.dir=" + s.LogDir(name),
		"-Dlogfile.name=" + name + ".log", "-Dlog4j.configurationFile=" + filepath.Join(home, "log4j2", "cluster.xml"),
		"-cp", filepath.Join(home, "lib", "*") + ":" + filepath.Join(home, "extlib", "*") + ":" + s.ConfDir(name), class,
	}, err
}

// stockNimbusStarts returns how often Storm's Nimbus has logged that it starts its server.
func (s *Site) stockNimbusStarts() int {
	log, _ := os.ReadFile(filepath.Join(s.LogDir(Nimbus), Nimbus+".log")) // there is none before the first start
	return bytes.Count(log, []byte("Starting nimbus server"))
}
