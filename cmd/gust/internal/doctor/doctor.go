// SPDX-License-Identifier: Apache-2.0

// This file runs the checks in order.

package doctor

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/leader"
)

// Input is what is examined.
type Input struct {
	// DamagedHome says why a Storm home that was found on this machine is not used, or is nil.
	DamagedHome error

	Conf    config.Conf
	Sources config.Sources
	// Daemons are those that are to run on this machine. With none, Conf is examined as that of a client.
	Daemons config.Daemon
	// Prepare returns the error with which a daemon would refuse a conf, beyond the rules for single keys. It may be nil.
	Prepare func(config.Daemon, config.Conf) error
	// CheckWorkerLimits names the settings of workers' resource limits that would have no effect, one on each line. It may be nil.
	CheckWorkerLimits func(config.Conf) error
	// Dial connects to Nimbus. With nil, nothing is sent over the network.
	Dial func(context.Context) (*leader.Nimbus, error)
	// Timeout bounds each look-up of a name and each connection.
	Timeout time.Duration
	// SkipFields leaves out the analysis of the topologies' JARs.
	SkipFields bool
	// AllFields lists each field that cannot be kept.
	AllFields bool
	// Progress gets a line now and then during a long download. It may be nil.
	Progress io.Writer
}

// Examine runs all checks. A check that cannot be made is a finding, so there is no error.
func Examine(ctx context.Context, in Input) Report {
	if in.Daemons == 0 {
		return examineClient(ctx, in)
	}
	java, noJava := command.WorkerJava(ctx, in.Conf, in.Sources.StormVersion)
	found := survey(ctx, in)
	in, ofUnused := found.withoutUnusedReleases(ctx, in)
	ofCluster, needsJava := found.judge(in, java.Major)
	ofFields, state := found.checkFields(ctx, in)
	report := NewReport(slices.Concat(
		judgeKeys(in),
		checkRuntime(in, java, noJava, needsJava),
		checkReleases(ctx, in),
		ofUnused,
		checkDirectories(in),
		checkSharedMemory(in),
		checkLimits(),
		checkPorts(in, found.includes(in.Conf)),
		checkNetwork(ctx, in),
		checkTridentRoot(in),
		found.checkAccess(ctx, in, java.Major),
		checkSecurity(ctx, in),
		ofCluster,
		ofFields,
	))
	report.State = state
	return report
}

// examineClient checks what a user needs to reach the cluster. It leaves out the topologies and the other machines, which are judged by
// the daemons' conf and Storm release.
func examineClient(ctx context.Context, in Input) Report {
	scope := Finding{
		Area: Local, Subject: "daemons", Verdict: Unchecked, Detail: "this configuration was examined as that of a client",
		Action: "To check it for daemons, name them with --daemons.",
	}
	found := survey(ctx, in)
	nimbus := found.judgeAccess()
	if nimbus.Verdict == Unchecked && in.Dial != nil {
		nimbus.Verdict, nimbus.Action = Blocks, "Check that Nimbus is running, and check nimbus.seeds, its port and your login."
	}
	return NewReport(slices.Concat(judgeKeys(in), []Finding{scope}, checkSecurity(ctx, in), []Finding{nimbus}, found.judgeProblems()))
}

// Unreadable is the report about a configuration that cannot be read at all.
func Unreadable(err error) Report {
	return NewReport([]Finding{{
		Area: Keys, Subject: "configuration", Verdict: Blocks, Detail: err.Error(), Action: "Correct this and run gust doctor again; nothing else was checked.",
	}})
}

// DaemonNames lists the daemons that can be examined.
func DaemonNames() []string {
	return []string{"nimbus", "supervisor", "ui", "logviewer", "zookeeper", "gateway", "drpc"}
}

// DaemonNamed returns one of [DaemonNames], or 0.
func DaemonNamed(name string) config.Daemon {
	return map[string]config.Daemon{
		"nimbus": config.DaemonNimbus, "supervisor": config.DaemonSupervisor, "ui": config.DaemonUI, "logviewer": config.DaemonLogviewer,
		"zookeeper": config.DaemonZookeeper, "gateway": config.DaemonGateway, "drpc": config.DaemonDRPC,
	}[name]
}

func (in Input) runs(daemons config.Daemon) bool { return in.Daemons&daemons != 0 }

// isSet reports whether a file or the command line sets a key.
func (in Input) isSet(key string) bool {
	from := in.Sources.Of[key]
	return from != "" && from != "defaults"
}
