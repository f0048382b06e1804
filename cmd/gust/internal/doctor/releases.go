// SPDX-License-Identifier: Apache-2.0

// This file checks the Storm releases in supervisor.worker.version.classpath.map.

package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
)

// checkReleases reports whether this machine has the JARs and the Java of each further release.
func checkReleases(ctx context.Context, in Input) []Finding {
	if !in.runs(config.DaemonNimbus | config.DaemonSupervisor) {
		return nil
	}
	var findings []Finding
	paths := in.Conf.Map(config.SupervisorWorkerVersionClasspathMap)
	for _, version := range slices.Sorted(maps.Keys(paths)) {
		path, _ := paths[version].(string)
		line := stormversion.Parse(version)
		f := Finding{Area: Local, Subject: "Storm " + version, Verdict: Works, Detail: "its workers run from " + path}
		if line == stormversion.Parse(in.Sources.StormVersion) {
			f.Detail = "its workers run from the Storm home, which has the same release line"
		} else if _, err := config.ClassPathDefaults(path); err != nil && (in.runs(config.DaemonSupervisor) || line.Before(2, 0)) {
			f.Verdict, f.Detail = Blocks, err.Error()
			f.Action = fmt.Sprintf("Install that release here, or correct its entry in %s.", config.SupervisorWorkerVersionClasspathMap)
		}
		if in.runs(config.DaemonSupervisor) {
			noteJava(ctx, &f, in.Conf, version)
		}
		findings = append(findings, f)
	}
	return findings
}

// noteJava adds to a finding that the workers of a release cannot run on their Java.
func noteJava(ctx context.Context, f *Finding, conf config.Conf, version string) {
	action := fmt.Sprintf("Name a suitable Java for this release in %s.", config.GustWorkerJavaHomeMap)
	java, err := command.WorkerJava(ctx, conf, version)
	if err != nil {
		f.note(Blocks, fromError("", Blocks, err).Detail, action)
	} else if stormversion.Parse(version).Before(2, 0) && java.Major > 11 {
		f.note(Blocks, fmt.Sprintf("it needs Java 8 or 11, and %s is Java %d", java.Path, java.Major), action)
	}
}
