// SPDX-License-Identifier: Apache-2.0

// This file lays out a site: folders, ports, and a storm.yaml for each daemon.

package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/compat-tests/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

// Names of daemons. A supervisor's is the one that Options give it.
const (
	ZooKeeper = "zookeeper"
	Nimbus    = "nimbus"
	Gateway   = "gateway" // only by StartDaemon
	Dev       = "dev"
	// UI is started only by who asks for it.
	UI = "ui"
)

// Options say what a site consists of.
type Options struct {
	// Dir holds all that the site writes.
	Dir string
	// Binary is the gust that daemons are started from; "" is today's build. It may be changed between starts.
	Binary string
	// FirstPort, where not 0, begins the consecutive ports that the site takes instead of free ones.
	FirstPort int
	// Dev runs everything in one process; its only supervisor is Dev itself.
	Dev bool
	// Supervisors are the supervisors by name with the host name that each says
	// it has, which must lead to this machine.
	Supervisors map[string]string
	// Slots is the number of slots of each supervisor.
	Slots int
	// Local are the storm.local.dir of daemons that do not get one below Dir; the
	// cluster state keeps its files right in its own.
	Local map[string]string
	// Center is the address of Nimbus and the cluster state, "" for localhost.
	Center string
	// Standbys are further Nimbuses by name, each with a loopback address of its own. Center must then be such an address too.
	Standbys map[string]string
	// Stock are the Nimbuses and supervisors that are Apache Storm's. It may be changed between starts.
	Stock map[string]bool
	// Ensemble, where not nil, holds the cluster state instead of a daemon of the site.
	Ensemble *zktest.Ensemble
	// Under is, by daemon, the command that it is started under.
	Under map[string][]string
	// Umask, where not nil, is that of the daemons.
	Umask *int
	// Clock, where not nil, is what all processes take for the time of day.
	Clock *Clock
	// More are further lines of every storm.yaml, MoreOf of one daemon's.
	More   []string
	MoreOf map[string][]string
}

// Site is a gust of several processes on this machine.
type Site struct {
	Options
	// NimbusPort, ZooKeeperPort and UIPort are where clients connect.
	NimbusPort, ZooKeeperPort, UIPort int
	// MetricsPort and LogviewerPort are those of a gust dev.
	MetricsPort, LogviewerPort int

	home    string
	ports   map[string][]int // of each supervisor: Thrift, then slots
	daemons map[string]*Daemon
}

// New lays out a site and writes its confs. It starts nothing.
func New(o Options) (*Site, error) {
	home, err := harness.Home()
	if err != nil {
		return nil, err
	}
	if o.Binary == "" {
		if o.Binary, err = harness.Binary(); err != nil {
			return nil, err
		}
	}
	if o.Clock != nil {
		o.Binary = o.Clock.binary
	}
	if o.Dev {
		o.Supervisors = map[string]string{Dev: "localhost"}
	}
	ports, err := testbed.Ports(5 + len(o.Supervisors)*(2+o.Slots))
	if err != nil {
		return nil, err
	}
	if o.FirstPort != 0 {
		for i := range ports {
			ports[i] = o.FirstPort + i
		}
	}
	s := &Site{
		Options: o, NimbusPort: ports[0], ZooKeeperPort: ports[1], UIPort: ports[2], MetricsPort: ports[3], LogviewerPort: ports[4],
		home:  home,
		ports: map[string][]int{}, daemons: map[string]*Daemon{},
	}
	if o.Ensemble != nil {
		s.ZooKeeperPort = o.Ensemble.Port
	}
	ports = ports[5:]
	for _, name := range slices.Sorted(maps.Keys(o.Supervisors)) {
		s.ports[name], ports = ports[:2+o.Slots], ports[2+o.Slots:]
	}
	return s, s.write()
}

// names are the site's daemons in the order in which they start.
func (s *Site) names() []string {
	if s.Dev {
		return []string{Dev}
	}
	names := slices.Concat([]string{ZooKeeper}, s.Nimbuses(), slices.Sorted(maps.Keys(s.Supervisors)))
	if s.Ensemble != nil {
		return names[1:]
	}
	return names
}

// zooKeeperHosts are the hosts of storm.zookeeper.servers.
func (s *Site) zooKeeperHosts() []string {
	if s.Ensemble != nil {
		return s.Ensemble.Hosts()
	}
	return []string{cmp.Or(s.Center, "localhost")}
}

// ZooKeeperServers are the addresses of the cluster state.
func (s *Site) ZooKeeperServers() []string {
	servers := s.zooKeeperHosts()
	for i, host := range servers {
		servers[i] = fmt.Sprintf("%s:%d", host, s.ZooKeeperPort)
	}
	return servers
}

// LocalDir is a daemon's storm.local.dir.
func (s *Site) LocalDir(daemon string) string {
	if dir := s.Local[daemon]; dir != "" {
		return dir
	}
	return filepath.Join(s.Dir, "local", daemon)
}

// StateDir is the folder of the cluster state's files.
func (s *Site) StateDir() string {
	if s.Dev {
		return filepath.Join(s.LocalDir(Dev), "zookeeper")
	}
	return s.LocalDir(ZooKeeper)
}

// SlotPorts are the worker ports of a supervisor.
func (s *Site) SlotPorts(supervisor string) []int { return s.ports[supervisor][2:] }

// SupervisorPort is where a supervisor's Thrift server listens.
func (s *Site) SupervisorPort(supervisor string) int { return s.ports[supervisor][0] }

// PeersPort is where a supervisor takes in copies of keyed states.
func (s *Site) PeersPort(supervisor string) int { return s.ports[supervisor][1] }

// conf is the folder of a daemon's storm.yaml; that of clients is named "".
func (s *Site) conf(daemon string) string {
	if daemon == "" {
		return filepath.Join(s.Dir, "conf")
	}
	return filepath.Join(s.Dir, "confs", daemon)
}

// write makes the folders and confs.
func (s *Site) write() error {
	for _, daemon := range append(s.names(), Gateway, UI, "") {
		for _, dir := range []string{s.conf(daemon), s.LocalDir(daemon)} {
			if err := os.MkdirAll(dir, 0o755); err != nil {
				return fmt.Errorf("lay out a site: %w", err)
			}
		}
		text := strings.Join(s.lines(daemon), "\n") + "\n"
		if err := os.WriteFile(filepath.Join(s.conf(daemon), "storm.yaml"), []byte(text), 0o600); err != nil {
			return fmt.Errorf("lay out a site: %w", err)
		}
	}
	return nil
}

// lines are the entries of one daemon's storm.yaml.
func (s *Site) lines(daemon string) []string {
	host, ports := s.nimbusHost(daemon), ""
	if own, ok := s.Supervisors[daemon]; ok {
		host = own
		ports = strings.Join(strings.Fields(fmt.Sprint(s.SlotPorts(daemon))), ", ")
	}
	lines := []string{
		`storm.local.hostname: "` + host + `"`,
		`storm.local.dir: "` + s.LocalDir(daemon) + `"`,
		`storm.log.dir: "` + filepath.Join(s.Dir, "logs", daemon) + `"`,
		`nimbus.seeds: ["` + strings.Join(s.seeds(), `", "`) + `"]`,
		fmt.Sprintf("nimbus.thrift.port: %d", s.NimbusPort),
		`storm.zookeeper.servers: ["` + strings.Join(s.zooKeeperHosts(), `", "`) + `"]`,
		fmt.Sprintf("storm.zookeeper.port: %d", s.ZooKeeperPort),
		fmt.Sprintf("ui.port: %d", s.UIPort),
		fmt.Sprintf("logviewer.port: %d", s.LogviewerPort),
		fmt.Sprintf("gust.metrics.dev.port: %d", s.MetricsPort),
		`worker.childopts: "-Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"`,
	}
	if ports != "" {
		lines = append(lines, "supervisor.slots.ports: "+ports, fmt.Sprintf("supervisor.thrift.port: %d", s.SupervisorPort(daemon)),
			fmt.Sprintf("gust.state.peers.port: %d", s.PeersPort(daemon)),
			// As many JVMs are quick to end.
			"supervisor.worker.shutdown.sleep.secs: 1")
	}
	return append(append(lines, s.More...), s.MoreOf[daemon]...)
}

// Start brings all daemons up, each when the one before it answers.
func (s *Site) Start(ctx context.Context) error {
	for _, name := range s.names() {
		if err := s.StartDaemon(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// Daemon gives a daemon that was started, nil if it never was.
func (s *Site) Daemon(name string) *Daemon { return s.daemons[name] }

// Stop ends all daemons and then every worker, and leaves no process behind.
func (s *Site) Stop() error {
	for _, name := range slices.Backward(append(s.names(), Gateway, UI)) {
		if d := s.daemons[name]; d != nil {
			d.Stop()
		}
	}
	workers, err := s.Workers()
	for _, w := range workers {
		if killed := w.Kill(); killed != nil {
			err = errors.Join(err, killed)
		}
	}
	return err
}

// Crash is kill -9 of everything at once, workers too.
func (s *Site) Crash() error {
	workers, err := s.Workers()
	if err != nil {
		return err
	}
	// All are stopped first, so that none sees another's end.
	for _, d := range s.daemons {
		d.Signal(syscall.SIGSTOP)
	}
	for _, w := range workers {
		if err := w.Kill(); err != nil {
			return err
		}
	}
	for _, d := range s.daemons {
		d.Kill()
	}
	return nil
}

// within bounds one step of a test.
func within(ctx context.Context, limit time.Duration, what string, holds func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return harness.Await(ctx, what, holds)
}

// RunState runs a cluster state alone over a folder. The site that it gives has
// nothing else, and its caller stops that one daemon.
func (s *Site) RunState(ctx context.Context, dir string) (*Site, error) {
	alone, err := New(Options{Dir: filepath.Join(s.Dir, "alone", filepath.Base(dir)), Local: map[string]string{ZooKeeper: dir}})
	if err != nil {
		return nil, err
	}
	return alone, alone.StartDaemon(ctx, ZooKeeper)
}
