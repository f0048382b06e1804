// SPDX-License-Identifier: Apache-2.0

// This file checks the ports of this machine, and finds out who has those that are in use.

package doctor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/config"
)

// port is one that a daemon would listen on.
type port struct {
	key    string
	number int
}

func wantedPorts(in Input) []port {
	var ports []port
	add := func(daemon config.Daemon, keys ...string) {
		for _, key := range keys {
			numbers := []int64{in.Conf.Int(key, 0)}
			if key == config.SupervisorSlotsPorts {
				numbers = in.Conf.Ints(key)
			}
			// A daemon takes any free port for its metrics, unless the user has chosen one.
			if !in.runs(daemon) || replacedByTLS(in.Conf, key) || strings.HasPrefix(key, "gust.metrics.") && !in.isSet(key) {
				continue
			}
			for _, number := range numbers {
				if number > 0 && number < 1<<16 {
					ports = append(ports, port{key, int(number)})
				}
			}
		}
	}
	add(config.DaemonZookeeper, config.StormZookeeperPort, config.GustMetricsZookeeperPort)
	add(config.DaemonNimbus, config.NimbusThriftPort, config.NimbusThriftTlsPort, config.GustMetricsNimbusPort)
	add(config.DaemonSupervisor, config.SupervisorThriftPort, config.SupervisorSlotsPorts, config.GustStatePeersPort, config.GustMetricsSupervisorPort)
	add(config.DaemonUI, config.UiPort, config.UiHttpsPort, config.GustMetricsUiPort)
	add(config.DaemonLogviewer, config.LogviewerPort, config.LogviewerHttpsPort, config.GustMetricsLogviewerPort)
	add(config.DaemonDRPC, config.DrpcPort, config.DrpcInvocationsPort, config.DrpcHttpPort, config.DrpcHttpsPort, config.GustMetricsDrpcPort)
	add(config.DaemonGateway, config.GustFederationPort, config.GustGatewayStreamsPort, config.GustGatewayStatesPort,
		config.GustGatewayStandbyPort, config.GustMetricsGatewayPort)
	return ports
}

// replacedByTLS reports whether a daemon leaves the port of this key closed, because it serves only on its TLS port.
func replacedByTLS(conf config.Conf, key string) bool {
	switch key {
	case config.NimbusThriftPort:
		return conf.Bool(config.NimbusThriftTlsServerOnly, false)
	case config.UiPort:
		return conf.Int(config.UiHttpsPort, 0) > 0 && conf.Bool(config.UiDisableHttpBinding, true)
	case config.LogviewerPort:
		return conf.Int(config.LogviewerHttpsPort, 0) > 0 && conf.Bool(config.LogviewerDisableHttpBinding, true)
	case config.DrpcHttpPort:
		return conf.Int(config.DrpcHttpsPort, 0) > 0 && conf.Bool(config.DrpcDisableHttpBinding, true)
	}
	return false
}

// checkPorts judges each port. member says that the running cluster has a daemon on this machine.
func checkPorts(in Input, member bool) []Finding {
	var findings []Finding
	keyOf := map[int]string{}
	for _, p := range wantedPorts(in) {
		f := Finding{Area: Local, Subject: fmt.Sprintf("port %d (%s)", p.number, p.key), Verdict: Works}
		switch err := canBind(p.number); {
		case keyOf[p.number] != "":
			f.note(Blocks, keyOf[p.number]+" has the same port", "Give each its own port.")
		case err == nil:
			f.Detail = "free"
		case errors.Is(err, unix.EADDRINUSE):
			f.note(judgeOwner(p, listener(p.number), member))
		default:
			f.note(Blocks, "this user cannot listen on it: "+err.Error(), "Set "+p.key+" to a port above 1023.")
		}
		keyOf[p.number] = p.key
		findings = append(findings, f)
	}
	return findings
}

// owner is the process that listens on a port. Its pid is "" if this user cannot see it.
type owner struct {
	pid  string
	argv []string
}

func judgeOwner(p port, o owner, member bool) (verdict Verdict, detail, action string) {
	free := "Stop that program, or change " + p.key + ". If that daemon will not run on this machine, leave it out of --daemons."
	if o.pid == "" && member {
		return Unchecked, "in use, probably by the running cluster; this user cannot see the process", "Run gust doctor as the daemons' user to be sure."
	}
	if o.pid == "" {
		return Blocks, "in use by a process that this user cannot see", free
	}
	name := filepath.Base(o.argv[0])
	runs := func(class string) bool {
		return slices.ContainsFunc(o.argv, func(arg string) bool { return strings.HasPrefix(arg, class) })
	}
	switch {
	case p.key == config.SupervisorSlotsPorts && (runs("org.apache.storm.daemon.worker.") || slices.Index(o.argv, "worker") == 1):
		return Works, fmt.Sprintf("in use by a worker (process %s), which a supervisor with the same storm.local.dir adopts", o.pid), ""
	case name == "gust" || name == "storm":
		return Works, fmt.Sprintf("in use by gust (process %s)", o.pid), ""
	case runs("org.apache.storm."):
		return Differs, fmt.Sprintf("in use by a daemon of Apache Storm (process %s)", o.pid),
			"Stop that daemon when gust's takes over, or change " + p.key + " to run both."
	}
	return Blocks, fmt.Sprintf("in use by %s (process %s)", name, o.pid), free
}

// canBind binds without listening. With SO_REUSEADDR that fails where another socket listens, and on Linux it does not get in
// the way of a daemon that starts at the same moment.
func canBind(number int) error {
	for family, addr := range map[int]unix.Sockaddr{unix.AF_INET: &unix.SockaddrInet4{Port: number}, unix.AF_INET6: &unix.SockaddrInet6{Port: number}} {
		fd, err := unix.Socket(family, unix.SOCK_STREAM, 0)
		if err != nil {
			continue // this machine lacks the family
		}
		unix.CloseOnExec(fd)
		err = errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Bind(fd, addr), unix.Close(fd))
		if errors.Is(err, unix.EADDRINUSE) || errors.Is(err, unix.EACCES) {
			return err
		}
	}
	return nil
}

// listener finds the owner of a port in /proc. What cannot be read there leaves the owner unknown.
func listener(number int) owner {
	var sockets []string
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(table)
		for line := range strings.Lines(string(text)) {
			const address, state, inode, listening = 1, 3, 9, "0A"
			if f := strings.Fields(line); len(f) > inode && f[state] == listening && strings.HasSuffix(f[address], fmt.Sprintf(":%04X", number)) {
				sockets = append(sockets, "socket:["+f[inode]+"]")
			}
		}
	}
	files, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, file := range files {
		if target, err := os.Readlink(file); err == nil && slices.Contains(sockets, target) {
			process := filepath.Dir(filepath.Dir(file))
			line, _ := os.ReadFile(filepath.Join(process, "cmdline"))
			return owner{filepath.Base(process), strings.Split(string(line), "\x00")}
		}
	}
	return owner{}
}
