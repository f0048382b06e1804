// SPDX-License-Identifier: Apache-2.0

// This file asks a running cluster what it has, and judges its machines.

package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// snapshot is what a cluster has said about itself.
type snapshot struct {
	fault      error // why there is nothing else
	addr       string
	summary    *storm.ClusterSummary
	conf       config.Conf // of Nimbus
	confFault  error
	topologies []running
	problems   []monitor.Problem
}

// running is a topology of the cluster.
type running struct {
	summary *storm.TopologySummary
	conf    config.Conf
	system  *storm.StormTopology
	fault   error // why conf and system are missing
}

var errOffline = errors.New("not contacted, because of --offline")

func survey(ctx context.Context, in Input) snapshot {
	if in.Dial == nil {
		return snapshot{fault: errOffline}
	}
	nimbus, err := in.Dial(ctx)
	if err != nil {
		return snapshot{fault: err}
	}
	defer nimbus.Close() //nolint:errcheck // all answers have been read
	s := snapshot{addr: nimbus.Addr()}
	if s.summary, s.fault = nimbus.GetClusterInfo(ctx); s.fault != nil {
		return s
	}
	s.conf, s.confFault = parseConf(nimbus.GetNimbusConf(ctx))
	if s.isGust() {
		overview, _ := monitor.GetOverview.Ask(ctx, nimbus.NimbusClient, monitor.Query{}) // A user may lack the right, and the rest is still useful.
		s.problems = overview.Problems
	}
	var broken error
	for _, summary := range s.summary.Topologies {
		t := running{summary: summary, fault: broken}
		if broken == nil {
			t = describe(ctx, nimbus, summary)
		}
		if _, gone := errors.AsType[*storm.NotAliveException](t.fault); gone {
			continue
		}
		if _, denied := errors.AsType[*storm.AuthorizationException](t.fault); !denied {
			broken = t.fault // each further call to a Nimbus that hangs would take a whole timeout
		}
		s.topologies = append(s.topologies, t)
	}
	slices.SortFunc(s.topologies, func(a, b running) int { return cmp.Compare(a.summary.Name, b.summary.Name) })
	return s
}

func describe(ctx context.Context, nimbus *leader.Nimbus, summary *storm.TopologySummary) running {
	t := running{summary: summary}
	if t.conf, t.fault = parseConf(nimbus.GetTopologyConf(ctx, summary.ID)); t.fault == nil {
		t.system, t.fault = nimbus.GetTopology(ctx, summary.ID)
	}
	return t
}

func parseConf(text string, err error) (config.Conf, error) {
	if err != nil {
		return nil, err
	}
	return config.ParseJSON([]byte(text))
}

func (s snapshot) isGust() bool { return IsGust(s.conf) }

// IsGust recognizes gust's Nimbus by the defaults of its own keys, which nobody would write into a storm.yaml of Storm all at once.
func IsGust(conf config.Conf) bool {
	return conf.Has(config.GustStateShards) && conf.Has(config.GustMetricsDevPort) && conf.Has(config.GustFederationPort)
}

// includes reports whether the cluster has a daemon on this machine.
func (s snapshot) includes(conf config.Conf) bool {
	if s.fault != nil {
		return false
	}
	own, _ := config.Hostname(conf) // a machine without a name can still be localhost
	here := func(host string) bool { return host == own || trust.IsLoopback(host) }
	return slices.ContainsFunc(s.summary.Nimbuses, func(n *storm.NimbusSummary) bool { return here(n.Host) }) ||
		slices.ContainsFunc(s.summary.Supervisors, func(n *storm.SupervisorSummary) bool { return here(n.Host) })
}

// judgeAccess says which Nimbus has answered, or why none has.
func (s snapshot) judgeAccess() Finding {
	if s.fault != nil {
		f := Finding{Area: Cluster, Subject: "Nimbus", Verdict: Unchecked}
		if f.Detail, _, _ = strings.Cut(stormcli.Explain(s.fault).Error(), "\n"); !errors.Is(s.fault, errOffline) {
			f.Action = "To check a running cluster too, start Nimbus, or set nimbus.seeds, its port and your login as for \"storm list\"."
		}
		return f
	}
	kind := "Apache Storm"
	if s.isGust() {
		kind = "gust"
	}
	detail := fmt.Sprintf("%s at %s (supervisors: %d, topologies: %d)", kind, s.addr, len(s.summary.Supervisors), len(s.summary.Topologies))
	if version := s.conf.String(config.GustStormVersion, ""); version != "" {
		detail += ", with Storm " + version + " as its default"
	}
	return Finding{Area: Cluster, Subject: "Nimbus", Verdict: Works, Detail: detail}
}

// judge returns the findings about the cluster, and whether one of its topologies needs Java. java is this machine's, or 0.
func (s snapshot) judge(in Input, java int) (findings []Finding, needsJava bool) {
	whole := s.judgeAccess()
	if s.fault != nil {
		return []Finding{whole}, false
	}
	if len(s.summary.Supervisors) == 0 {
		whole.note(Differs, "no supervisor is registered, so no topology can run", "Start a supervisor.")
	}
	s.noteReplicas(&whole, in.Conf)
	findings = []Finding{whole}
	for _, n := range s.summary.Nimbuses {
		findings = append(findings, s.judgeNimbus(n, releaseFor(in.Sources, n.Version)))
	}
	for _, n := range slices.SortedFunc(slices.Values(s.summary.Supervisors), func(a, b *storm.SupervisorSummary) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.SupervisorID, b.SupervisorID))
	}) {
		findings = append(findings, judgeSupervisor(n, releaseFor(in.Sources, n.Version)))
	}
	findings = append(findings, s.judgeProblems()...)
	for _, t := range s.topologies {
		f, usesJava := s.judgeTopology(t, in, java)
		findings, needsJava = append(findings, f), needsJava || usesJava
	}
	return findings, needsJava
}

// judgeProblems lists what Nimbus finds wrong with machines. A lost one is in no summary, and would otherwise go unmentioned.
func (s snapshot) judgeProblems() (findings []Finding) {
	for i := range s.problems {
		if p := &s.problems[i]; p.Topology == "" && p.Severity != monitor.Notice {
			findings = append(findings, Finding{Area: Machines, Subject: p.What, Verdict: Warning, Detail: p.Why, Action: p.Advice})
		}
	}
	return findings
}

// noteReplicas adds what would keep a standby from replacing the leader.
func (s snapshot) noteReplicas(f *Finding, conf config.Conf) {
	running := len(s.summary.Nimbuses)
	if wanted := s.conf.Int(config.TopologyMinReplicationCount, 1); wanted > int64(max(running, 1)) {
		f.note(Differs, fmt.Sprintf("%s is %d, but the number of running Nimbuses is %d, so each submit waits", config.TopologyMinReplicationCount, wanted, running),
			"Start the other Nimbuses, or lower that key.")
	}
	if running < 2 {
		return
	}
	if seeds := conf.Strings(config.NimbusSeeds); len(seeds) < running {
		f.note(Differs, fmt.Sprintf("%d Nimbuses are running, but nimbus.seeds is %v, so a new leader may not be found", running, seeds),
			"List every Nimbus in nimbus.seeds on all machines.")
	}
	behind := 0
	for _, t := range s.summary.Topologies {
		if t.IsSetReplicationCount() && int(t.GetReplicationCount()) < running {
			behind++
		}
	}
	if behind > 0 {
		f.note(Differs, fmt.Sprintf("not every Nimbus has the blobs of %d of the topologies", behind),
			"Wait for the replication before you stop a Nimbus. If it does not end, look at the standby's log.")
	}
}

func (s snapshot) judgeNimbus(n *storm.NimbusSummary, ownVersion string) Finding {
	port := n.Port
	if _, answered, _ := net.SplitHostPort(s.addr); answered == strconv.Itoa(int(n.GetTlsPort())) { // the plain port may be closed
		port = n.GetTlsPort()
	}
	f := Finding{Area: Machines, Subject: fmt.Sprintf("Nimbus on %s:%d", n.Host, port), Verdict: Works, Detail: "the leader, for Storm " + n.Version}
	noteVersion(&f, n.Version, ownVersion)
	if !n.IsLeader {
		f.Detail = strings.Replace(f.Detail, "the leader", "a standby", 1)
		return f
	}
	if s.confFault != nil {
		f.note(Unchecked, "its configuration cannot be read: "+stormcli.Explain(s.confFault).Error(), "Run gust doctor on that machine.")
	}
	for _, key := range s.conf.Keys() {
		// Other checks would misjudge values that have gone through JSON or were redacted.
		if e := config.ExplainKey(s.conf, key, config.DaemonNimbus); e.Effect == config.EffectRefused || e.Effect == config.EffectProtection {
			f.note(Blocks, fmt.Sprintf("it runs with %s: %s", key, e.Reason), "Run gust doctor with that machine's storm.yaml for the steps.")
		}
	}
	return f
}

func judgeSupervisor(n *storm.SupervisorSummary, ownVersion string) Finding {
	f := Finding{
		Area: Machines, Subject: "supervisor on " + n.Host, Verdict: Works,
		Detail: fmt.Sprintf("Storm %s, %d of %d slots in use, id %s", n.Version, n.NumUsedWorkers, n.NumWorkers, n.SupervisorID),
	}
	noteVersion(&f, n.Version, ownVersion)
	if n.GetBlacklisted() {
		f.note(Differs, "Nimbus has blacklisted it for failures, and gives it no workers", "Look at its log.")
	}
	return f
}

// noteVersion compares a daemon's release of Storm with the one that gust would use here.
func noteVersion(f *Finding, version, own string) {
	switch theirs, ours := release(version), release(own); {
	case theirs == nil || ours == nil:
	case theirs[0] < 2:
		f.note(Blocks, fmt.Sprintf("it runs Storm %s, and gust works with the daemons of Storm 2 and 3", version), "Do not take it over in place; submit its topologies to a new cluster, as docs/start/migrate-from-storm.md describes.")
	case theirs[0] != ours[0]:
		f.note(Blocks, fmt.Sprintf("it runs Storm %s, and gust would use Storm %s here", version, own), sameRelease(version))
	case theirs[1] != ours[1]:
		f.note(Differs, fmt.Sprintf("it runs Storm %s, and gust would use Storm %s here", version, own), sameRelease(version))
	}
}

func sameRelease(version string) string {
	return fmt.Sprintf("To keep the release, set STORM_HOME to that installation or run \"gust storm-home %s\".", version)
}

// release returns the first two numbers of a version, or nil.
func release(version string) []int {
	parts := strings.SplitN(version, ".", 3)
	if len(parts) < 2 {
		return nil
	}
	major, err := strconv.Atoi(parts[0])
	minor, err2 := strconv.Atoi(parts[1])
	if err != nil || err2 != nil {
		return nil
	}
	return []int{major, minor}
}
