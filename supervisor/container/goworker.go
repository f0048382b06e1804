// SPDX-License-Identifier: Apache-2.0

package container

// This file builds the command line of a Go worker. It has a subcommand and then the arguments of a Java worker. A file
// replaces Java's system properties.

import (
	"slices"
	"strconv"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/localstate"
)

// goSubcommand is the first argument of a Go worker, whether it runs as "gust worker" or from a topology's own program.
const goSubcommand = "worker"

func (c Command) buildGo() *Invocation {
	return &Invocation{
		Path: c.Program,
		Args: []string{goSubcommand, c.Topology.ID, c.SupervisorID, strconv.Itoa(c.SupervisorPort), strconv.Itoa(c.Port), c.WorkerID},
		Env:  c.environment(),
	}
}

// writeGoWorker writes the settings that are not on the command line. The worker's directory must be there.
func (c Command) writeGoWorker(layout localstate.Layout) error {
	conf := c.withoutDaemonSecrets()
	delete(conf, config.GustStormVersion) // Only the topology's own value says which Storm its Java workers run.
	private := slices.Clone(c.Host.Private)
	if c.Host.Hostname != "" {
		if !conf.Has(config.StormLocalHostname) {
			private = append(private, config.StormLocalHostname)
		}
		conf[config.StormLocalHostname] = c.Host.Hostname
	}
	for key, secs := range c.Host.Intervals {
		conf[key] = int64(secs)
	}
	return localstate.GoWorker{
		Conf: conf, Private: private, LocalDir: layout.Local, Artifacts: layout.Artifacts, MemoryMB: c.memory().heap, Bind: c.Host.Bind,
	}.Write(layout.GoWorker(c.WorkerID))
}

// withoutDaemonSecrets returns a copy of the supervisor's conf without the secrets that a Java worker does not get either. The daemons'
// ZooKeeper login stays for a topology that has none, and for a program of gust 0.1.0, whose worker knows no other.
func (c Command) withoutDaemonSecrets() config.Conf {
	conf, public, own := config.Merge(c.Host.Conf, nil), config.ForWorkers(c.Host.Conf), c.Topology.Conf
	needsLogin := cluster.TopologyLogin(own) == "" || own.String(config.StormZookeeperSuperACL, "") == "" ||
		own.String(config.GustTopologyGoBinary, "") != "" && !own.Bool(config.GustTopologyGoSecure, false)
	for _, key := range c.Host.Private {
		if _, open := public[key]; !open && (key != config.StormZookeeperAuthPayload || !needsLogin) {
			delete(conf, key)
		}
	}
	return conf
}

// isGoWorker reports whether these are the arguments of the Go worker of that id.
func isGoWorker(args []string, workerID string) bool {
	return len(args) > 2 && args[1] == goSubcommand && slices.Index(args, workerID) == len(args)-1
}
