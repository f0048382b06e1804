// SPDX-License-Identifier: Apache-2.0

// This file finds the ports that have no login.

package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// OpenPort is a port that authenticates nobody.
type OpenPort struct {
	// Key is the conf key that sets the port, and Ports are its values.
	Key   string
	Ports []int64
	// Risk says what an unauthenticated client can do there.
	Risk string
}

func (p OpenPort) String() string {
	return fmt.Sprintf("%s (%s)", strings.ReplaceAll(strings.Trim(fmt.Sprint(p.Ports), "[]"), " ", ", "), p.Key)
}

// OpenPorts returns the ports on which daemons with this conf and this --bind would have no login for other hosts. Metrics have their own keys, and are not among them.
func OpenPorts(conf config.Conf, daemons config.Daemon, bind string) []OpenPort {
	var open []OpenPort
	add := func(daemon config.Daemon, key string, authenticated bool, risk string) {
		ports := conf.Ints(key)
		if key != config.SupervisorSlotsPorts && key != config.GustGatewayPorts {
			ports = []int64{conf.Int(key, -1)}
		}
		if ports = slices.DeleteFunc(ports, func(port int64) bool { return port <= 0 }); daemons&daemon != 0 && !authenticated && len(ports) > 0 {
			open = append(open, OpenPort{key, ports, risk})
		}
	}
	if trust.IsLoopback(bind) {
		return nil
	}
	add(config.DaemonSupervisor, config.SupervisorSlotsPorts, config.WorkersLogIn(conf), "send tuples to workers")
	add(config.DaemonGateway, config.GustGatewayPorts, config.WorkersLogIn(conf), "send tuples to other sites")
	const runCode = "run code on every supervisor"
	add(config.DaemonNimbus, config.NimbusThriftPort, replacedByTLS(conf, config.NimbusThriftPort) || thriftauth.Authenticates(conf, thriftauth.Nimbus), runCode)
	add(config.DaemonNimbus, config.NimbusThriftTlsPort, thriftauth.Authenticates(conf, thriftauth.NimbusTLS), runCode)
	add(config.DaemonSupervisor, config.SupervisorThriftPort, thriftauth.Authenticates(conf, thriftauth.Supervisor), "start and stop this machine's workers")
	add(config.DaemonDRPC, config.DrpcPort, thriftauth.Authenticates(conf, thriftauth.DRPC), "call any function")
	add(config.DaemonDRPC, config.DrpcInvocationsPort, thriftauth.Authenticates(conf, thriftauth.DRPCInvocations), "read and answer others' requests")
	add(config.DaemonZookeeper, config.StormZookeeperPort, isOn(conf, config.GustZookeeperLoginRequired) || isOn(conf, config.StormZookeeperSslEnable),
		"read and change the cluster state")
	web := func(daemon config.Daemon, prefix, plainKey, filter, risk string) {
		login := conf.String(filter, "") != "" || daemon == config.DaemonLogviewer && conf.String(config.UiFilter, "") != ""
		add(daemon, plainKey, login || replacedByTLS(conf, plainKey), risk)
		add(daemon, prefix+".https.port", login || conf.Bool(prefix+".https.need.client.auth", false), risk)
	}
	if bind != "" || !trust.IsLoopback(conf.String(config.UiHost, "")) {
		web(config.DaemonUI, "ui", config.UiPort, config.UiFilter, "see and kill every topology")
	}
	web(config.DaemonLogviewer, "logviewer", config.LogviewerPort, config.LogviewerFilter, "read all logs and heap dumps")
	web(config.DaemonDRPC, "drpc", config.DrpcHttpPort, config.DrpcHttpFilter, "call any function")
	return open
}

// openMetrics finds the metrics ports that other hosts can read without a token.
func openMetrics(conf config.Conf, daemons config.Daemon) (open []OpenPort) {
	isClosed := conf.String(config.UiFilter, "") != "" && !conf.Bool(config.GustMetricsOpen, false)
	if isClosed || trust.IsLoopback(conf.String(config.GustMetricsHost, "127.0.0.1")) || conf.String(config.GustMetricsBearerFile, "") != "" {
		return nil
	}
	for _, name := range DaemonNames() {
		if key := "gust.metrics." + name + ".port"; daemons&DaemonNamed(name) != 0 && conf.Int(key, 0) > 0 {
			open = append(open, OpenPort{key, []int64{conf.Int(key, 0)}, "read the daemon's metrics"})
		}
	}
	return open
}

func isOn(conf config.Conf, key string) bool {
	return conf.Bool(key, false) && !config.Unenforced(conf, key)
}
