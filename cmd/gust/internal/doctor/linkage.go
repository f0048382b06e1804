// SPDX-License-Identifier: Apache-2.0

// This file checks that a running topology's classes fit the Storm on which its workers would run here.

package doctor

import (
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/discovery"
	"github.com/gust-stream/gust/cmd/gust/internal/linkage"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// checkLinkage returns at most one finding, given the topology's JARs.
func checkLinkage(t running, jars []string, in Input) []Finding {
	chosen, _ := stormversion.Choose(in.Conf.Map(config.SupervisorWorkerVersionClasspathMap), in.Sources.StormVersion, t.summary.GetStormVersion())
	dirs := append(config.WorkerLibs(in.Sources.StormHome), filepath.Join(in.Sources.StormHome, "extlib"))
	if chosen.Entry != "" {
		dirs = filepath.SplitList(strings.ReplaceAll(chosen.Entry, "/*", ""))
	}
	var stormJars []string
	for _, dir := range dirs {
		stormJars = append(stormJars, stormhome.Jars(dir)...)
	}
	missing := linkage.Check(stormJars, jars, discovery.Classes(t.system))
	if len(missing) == 0 {
		return nil
	}
	f := Finding{Area: Topologies, Subject: t.summary.Name, Verdict: Differs, Detail: linkage.Describe(missing, chosen.Version), Action: linkage.Remedy}
	if missing[0].Fatal {
		f.Verdict = Blocks
	}
	return []Finding{f}
}
