// SPDX-License-Identifier: Apache-2.0

// This file tells the releases of a Storm home with several that the cluster uses from those that it merely has.

package doctor

import (
	"context"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// withoutUnusedReleases removes from the class path map the home's other releases that neither the cluster's default nor a topology has.
// Their vulnerabilities and their need of a Java do not concern the cluster, so each gets only a finding that says whether it could run.
func (s snapshot) withoutUnusedReleases(ctx context.Context, in Input) (Input, []Finding) {
	used := s.usedVersions(in.Conf)
	paths := maps.Clone(in.Conf.Map(config.SupervisorWorkerVersionClasspathMap))
	var findings []Finding
	for _, version := range stormhome.Releases(in.Sources.StormHome) {
		isUsed := slices.ContainsFunc(used, func(other string) bool { return sameMajor(version, other) })
		if isUsed || version == in.Sources.StormVersion {
			continue
		}
		delete(paths, version)
		in.Conf = config.Merge(in.Conf, config.Conf{config.SupervisorWorkerVersionClasspathMap: paths})
		f := Finding{Area: Local, Subject: "Storm " + version, Verdict: Works, Detail: "the Storm home has it too, and no topology is known to use it"}
		if _, err := command.WorkerJava(ctx, in.Conf, version); err != nil {
			f.Detail += "; it cannot run here, because " + fromError("", Works, err).Detail
		}
		if in.runs(config.DaemonSupervisor) {
			findings = append(findings, f)
		}
	}
	return in, findings
}

// usedVersions returns the cluster's default and the versions of its topologies, as far as they are known.
func (s snapshot) usedVersions(own config.Conf) []string {
	used := []string{own.String(config.GustStormVersion, ""), s.conf.String(config.GustStormVersion, "")}
	if s.summary != nil && !s.conf.Has(config.GustStormVersion) {
		for _, nimbus := range s.summary.Nimbuses {
			used = append(used, nimbus.Version)
		}
	}
	for _, t := range s.topologies {
		used = append(used, t.summary.GetStormVersion(), t.conf.String(config.GustStormVersion, ""))
	}
	return used
}

// releaseFor returns the release of the Storm home with which another machine's version is compared.
func releaseFor(sources config.Sources, version string) string {
	for _, own := range stormhome.Releases(sources.StormHome) {
		if sameMajor(own, version) {
			return own
		}
	}
	return sources.StormVersion
}

func sameMajor(a, b string) bool { return stormversion.Parse(a).Major == stormversion.Parse(b).Major }
