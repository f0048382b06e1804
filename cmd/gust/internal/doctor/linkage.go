// SPDX-License-Identifier: Apache-2.0

// This file checks that a running topology's classes fit the Storm on which its workers would run here.

package doctor

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/linkage"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/state/discovery"
)

// checkLinkage returns at most one finding, given the topology's JARs.
func checkLinkage(t running, jars []string, in Input) []Finding {
	chosen, _ := stormversion.Choose(in.Conf.Map(config.SupervisorWorkerVersionClasspathMap), in.Sources.StormVersion, t.summary.GetStormVersion())
	dirs := append(config.WorkerLibs(command.Libraries(in.Sources)), filepath.Join(in.Sources.StormHome, "extlib"))
	if chosen.Entry != "" {
		dirs = filepath.SplitList(strings.ReplaceAll(chosen.Entry, "/*", ""))
	}
	var stormJars []string
	for _, dir := range dirs {
		stormJars = append(stormJars, stormhome.Jars(dir)...)
	}
	added, unread := addedJars(t.conf, chosen.Entry == "" || slices.Contains(stormhome.Releases(in.Sources.StormHome), chosen.Version))
	missing := linkage.Check(stormJars, append(added, jars...), discovery.Classes(t.system))
	if len(missing) == 0 {
		return nil
	}
	f := Finding{Area: Topologies, Subject: t.summary.Name, Verdict: Differs, Detail: linkage.Describe(missing, chosen.Version), Action: linkage.Remedy}
	switch {
	case len(unread) > 0:
		f.Verdict = Unchecked
		f.Detail += ", unless its class path has them in " + strings.Join(unread, ", ") + ", where no JAR was found on this machine"
	case missing[0].Fatal:
		f.Verdict = Blocks
	}
	return []Finding{f}
}

// addedJars returns the JARs that a topology's conf and the environment add to its workers' class path, and the entries that lead to none
// here. A class path for another release of Storm replaces the environment's.
func addedJars(conf config.Conf, ownStorm bool) (jars, unread []string) {
	var paths []string
	for _, key := range []string{config.TopologyClasspathBeginning, config.TopologyClasspath} {
		if path, isString := conf[key].(string); isString {
			paths = append(paths, path)
		} else {
			paths = append(paths, conf.Strings(key)...)
		}
	}
	if ownStorm {
		paths = append(paths, os.Getenv("STORM_EXT_CLASSPATH"))
	}
	for _, entry := range filepath.SplitList(strings.Join(paths, string(filepath.ListSeparator))) {
		found := jarsOf(entry)
		if entry != "" && len(found) == 0 {
			unread = append(unread, entry)
		}
		jars = append(jars, found...)
	}
	return jars, unread
}

// jarsOf expands an entry of a class path. A relative one lies in a worker's directory.
func jarsOf(entry string) []string {
	if !filepath.IsAbs(entry) {
		return nil
	}
	if dir, isWildcard := strings.CutSuffix(entry, "*"); isWildcard {
		return stormhome.Jars(dir)
	}
	if info, err := os.Stat(entry); err != nil || info.IsDir() {
		return nil
	}
	return []string{entry}
}
