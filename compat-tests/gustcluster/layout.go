// SPDX-License-Identifier: Apache-2.0

// This file says where a site keeps its files, and writes each daemon's storm.yaml.

package gustcluster

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/netio/trust"
)

// LocalDir returns a daemon's storm.local.dir.
func (s *Site) LocalDir(daemon string) string {
	return cmp.Or(s.Local[daemon], s.dirOf(daemon, "local"))
}

// LogDir returns a daemon's storm.log.dir.
func (s *Site) LogDir(daemon string) string { return s.dirOf(daemon, "logs") }

// ClientConf returns the directory of the clients' storm.yaml.
func (s *Site) ClientConf() string { return s.ConfDir("") }

// ConfDir returns the directory of a daemon's storm.yaml.
func (s *Site) ConfDir(daemon string) string {
	if s.HostDir == nil && daemon != "" {
		return s.dirOf(daemon, "confs")
	}
	return s.dirOf(daemon, "conf")
}

func (s *Site) dirOf(daemon, kind string) string {
	if s.HostDir != nil {
		return filepath.Join(s.HostDir(daemon), kind)
	}
	return filepath.Join(s.Dir, kind, daemon)
}

// StateDir returns the directory of the files of gust's ZooKeeper server.
func (s *Site) StateDir() string {
	if s.Dev || s.HostDir != nil {
		return filepath.Join(s.LocalDir(s.names()[0]), "zookeeper")
	}
	return s.LocalDir(ZooKeeper)
}

// WriteConf makes the directories and writes every storm.yaml from the current options.
func (s *Site) WriteConf() error {
	// The supervisors come last, because a file that they share with others needs their lines.
	for _, daemon := range append([]string{Gateway, UI, ""}, s.names()...) {
		if err := s.WriteConfOf(daemon); err != nil {
			return err
		}
	}
	return nil
}

// WriteConfOf is WriteConf for one daemon.
func (s *Site) WriteConfOf(daemon string) error {
	dirs := []string{s.ConfDir(daemon), s.LocalDir(daemon)}
	if s.Plain {
		dirs = append(dirs, s.LogDir(daemon))
	}
	for _, dir := range dirs {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return fmt.Errorf("lay out a site: %w", err)
		}
	}
	more := slices.Concat(s.More, s.MoreOf[daemon])
	own := slices.DeleteFunc(s.lines(daemon), func(line string) bool {
		key, _, _ := strings.Cut(line, " ")
		return slices.ContainsFunc(more, func(other string) bool { return strings.HasPrefix(other, key) })
	})
	text := strings.Join(append(own, more...), "\n") + "\n"
	if err := os.WriteFile(filepath.Join(s.ConfDir(daemon), "storm.yaml"), []byte(text), 0o600); err != nil {
		return fmt.Errorf("lay out a site: %w", err)
	}
	return nil
}

// The lines that turn the Java fast path on, which is the default, and off. A test has StormWorkers only if it compares gust with Storm,
// or is about Storm's own worker.
const (
	FastPath     = "gust.worker.java.fast: true"
	StormWorkers = "gust.worker.java.fast: false"
)

// lines returns the launcher's own entries of a daemon's storm.yaml.
func (s *Site) lines(daemon string) []string {
	host, supervises := s.Supervisors[daemon]
	if !supervises {
		host = s.nimbusHost(daemon)
	}
	lines := []string{
		`storm.local.hostname: "` + host + `"`,
		`storm.local.dir: "` + s.LocalDir(daemon) + `"`,
		`storm.log.dir: "` + s.LogDir(daemon) + `"`,
		`nimbus.seeds: ["` + strings.Join(s.seeds(), `", "`) + `"]`,
		fmt.Sprint("nimbus.thrift.port: ", s.NimbusPort),
		`storm.zookeeper.servers: ["` + strings.Join(s.zooKeeperHosts(), `", "`) + `"]`,
		fmt.Sprint("storm.zookeeper.port: ", s.ZooKeeperPort),
	}
	if supervises {
		lines = append(lines, "supervisor.slots.ports: "+strings.ReplaceAll(fmt.Sprint(s.SlotPorts(daemon)), " ", ", "),
			fmt.Sprint("supervisor.thrift.port: ", s.SupervisorPort(daemon)))
	}
	if s.hasOtherHosts() {
		lines = append(lines, TrustsTestNetworks)
	}
	if s.underTest { // without the fast path, a Java bolt polls a thousand times after each tuple before it sleeps
		lines = append(lines, "topology.bolt.wait.progressive.level2.count: 1")
	}
	if s.Plain {
		return append(lines, `dev.zookeeper.path: "`+filepath.Join(s.Dir, "zookeeper")+`"`)
	}
	lines = append(lines, fmt.Sprint("ui.port: ", s.UIPort), fmt.Sprint("logviewer.port: ", s.LogviewerPort),
		fmt.Sprint("gust.metrics.dev.port: ", s.MetricsPort), `worker.childopts: "-Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"`)
	if supervises {
		lines = append(lines, fmt.Sprint("gust.state.peers.port: ", s.PeersPort(daemon)), "supervisor.worker.shutdown.sleep.secs: 1")
	}
	return lines
}

// TrustsTestNetworks lets in the machines of tests and benchmarks, which are network namespaces.
const TrustsTestNetworks = "gust.trusted.networks: [10.0.0.0/8, 198.51.100.0/24]"

// ReplacesEarly is for tests that silence a machine and are not about the time for which Nimbus waits for its workers.
const ReplacesEarly = "gust.topology.replace.early: true"

// hasOtherHosts reports whether the site has a host that is not on loopback. A site that has none runs with the default, as a user's does.
func (s *Site) hasOtherHosts() bool {
	hosts := slices.Concat(s.seeds(), s.zooKeeperHosts(), slices.Collect(maps.Values(s.Supervisors)))
	return slices.ContainsFunc(hosts, func(host string) bool { return !trust.IsLoopback(host) })
}
