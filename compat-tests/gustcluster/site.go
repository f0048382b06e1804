// SPDX-License-Identifier: Apache-2.0

// This file has the options of a site, gives it ports, and starts and stops it as a whole.

package gustcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

// Names of daemons. A supervisor's is the one that Options give it.
const (
	ZooKeeper = "zookeeper"
	Nimbus    = "nimbus"
	Gateway   = "gateway" // only by StartDaemon
	Dev       = "dev"
	// DRPC is started by StartGustDRPC and StartStockDRPC.
	DRPC = "drpc"
	// Supervisor is the only supervisor of NewStock and NewMixed.
	Supervisor = "supervisor"
	// UI is started only by who asks for it.
	UI = "ui"
)

// Options say what a site consists of.
type Options struct {
	// Dir holds all that the site writes.
	Dir string
	// Binary is the gust that daemons are started from; "" is today's build. It may be changed between starts.
	Binary string
	// Home is the Storm home of the workers. The default is testbed.Home.
	Home string
	// JVMs is how many JVMs Prepare declares. The default is one more than the daemons in Stock, and at least two. See also [NoJVMs].
	JVMs int
	// HostDir, if set, returns a daemon's working directory, which holds conf, local and logs. Daemons with the same directory share
	// these, as they do on one host. Clients have the name "". By default no two daemons share anything.
	HostDir func(daemon string) string
	// Plain makes the site comparable with Apache Storm. Its storm.yaml has only the addresses and directories of ZooKeeper, Nimbus
	// and the supervisors, and these count as started once they listen, so they may require a login.
	Plain bool
	// DevDir is where gust dev writes the storm.yaml for its clients and workers. The default is Dir.
	DevDir string
	// Env is added to the environment of the daemons.
	Env []string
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
	// An entry for Nimbus itself separates it from the cluster state.
	Standbys map[string]string
	// Stock are the daemons that are Apache Storm's. It may be changed between starts.
	Stock map[string]bool
	// Ensemble, where not nil, holds the cluster state instead of a daemon of the site.
	Ensemble *zktest.Ensemble
	// Under is, by daemon, the command that it is started under.
	Under map[string][]string
	// Umask, where not nil, is that of the daemons.
	Umask *int
	// Clock, where not nil, is what all processes take for the time of day.
	Clock *Clock
	// More are further lines of every storm.yaml, MoreOf of one daemon's. They replace the launcher's own lines for the same keys.
	More   []string
	MoreOf map[string][]string

	// underTest is set by Prepare. The sites of benchmarks keep Storm's defaults.
	underTest bool
}

// Site is a cluster on this machine.
type Site struct {
	Options
	// NimbusPort, ZooKeeperPort and UIPort are where clients connect.
	NimbusPort, ZooKeeperPort, UIPort int
	// MetricsPort and LogviewerPort are those of a gust dev.
	MetricsPort, LogviewerPort int

	ports   map[string][]int // of each supervisor: Thrift, then slots
	daemons map[string]*Daemon
	order   []string // of the daemons, by their latest start
}

// New lays out a site and writes its confs. It starts nothing. Tests call Prepare instead.
func New(o Options) (*Site, error) {
	var err error
	if o.Home == "" {
		if o.Home, err = testbed.Home(); err != nil {
			return nil, err
		}
	}
	if o.Binary == "" {
		if o.Binary, err = testbed.Binary(); err != nil {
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
		ports: map[string][]int{}, daemons: map[string]*Daemon{},
	}
	if o.Ensemble != nil {
		s.ZooKeeperPort = o.Ensemble.Port
	}
	ports = ports[5:]
	for _, name := range slices.Sorted(maps.Keys(o.Supervisors)) {
		s.ports[name], ports = ports[:2+o.Slots], ports[2+o.Slots:]
	}
	return s, s.WriteConf()
}

// AddSupervisor lays out one more supervisor, and does not start it.
func (s *Site) AddSupervisor(name, host string) (err error) {
	if s.ports[name], err = testbed.Ports(2 + s.Slots); err != nil {
		return err
	}
	s.Supervisors[name] = host
	return s.WriteConfOf(name)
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

// SlotPorts are the worker ports of a supervisor.
func (s *Site) SlotPorts(supervisor string) []int { return s.ports[supervisor][2:] }

// SupervisorPort is where a supervisor's Thrift server listens.
func (s *Site) SupervisorPort(supervisor string) int { return s.ports[supervisor][0] }

// PeersPort is where a supervisor takes in copies of keyed states.
func (s *Site) PeersPort(supervisor string) int { return s.ports[supervisor][1] }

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

// Daemons returns the latest process of each daemon that neither Kill nor Stop has ended, in the order of their starts.
func (s *Site) Daemons() (all []*Daemon) {
	for _, name := range s.order {
		all = append(all, s.daemons[name])
	}
	return all
}

// Stop ends all daemons and then every worker, and leaves no process behind.
func (s *Site) Stop() error {
	others := slices.DeleteFunc(slices.Clone(s.order), func(name string) bool { return slices.Contains(s.names(), name) })
	for _, name := range slices.Backward(slices.Concat(s.names(), others)) {
		if d := s.daemons[name]; d != nil {
			d.Stop()
		}
	}
	s.order = nil
	workers, err := s.Workers()
	for _, w := range workers {
		if killed := w.Kill(); killed != nil {
			err = errors.Join(err, killed)
		}
	}
	if s.HostDir != nil { // Storm's log writers and the children of workers run there too.
		err = errors.Join(err, testbed.Sweep(s.Dir))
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

// RunState runs a cluster state alone over a folder. The site that it gives has
// nothing else, and its caller stops that one daemon.
func (s *Site) RunState(ctx context.Context, dir string) (*Site, error) {
	alone, err := New(Options{Dir: filepath.Join(s.Dir, "alone", filepath.Base(dir)), Local: map[string]string{ZooKeeper: dir}})
	if err != nil {
		return nil, err
	}
	return alone, alone.StartDaemon(ctx, ZooKeeper)
}
