// SPDX-License-Identifier: Apache-2.0

// This file lists the known vulnerabilities in the parts of Storm that run under gust, which are the workers, the client and plug-ins.

package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/jarparts"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// versionNumbers holds the three numbers of a version.
type versionNumbers [3]int

// parseNumbers ignores what follows the numbers. A missing third one counts as 0.
func parseNumbers(version string) (r versionNumbers, ok bool) {
	count, _ := fmt.Sscanf(version, "%d.%d.%d", &r[0], &r[1], &r[2])
	return r, count >= 2
}

func (r versionNumbers) before(other versionNumbers) bool { return slices.Compare(r[:], other[:]) < 0 }

// advisory is a published vulnerability of storm-client or of one of its libraries.
type advisory struct {
	id, risk string
	// fixed is the release from which all have the fix. backports are the first releases with it in older lines.
	fixed     versionNumbers
	backports []versionNumbers
}

// stateClasses is the advisory whose fix does not reach the states that gust keeps, because gust's provider has its own serializer.
const stateClasses = "CVE-2026-82436"

// advisories follows the CVE records of November 2026. The last two records name only Storm 3.0, but 2.x has the code that they describe.
func advisories() []advisory {
	return []advisory{
		{"CVE-2021-40865", "anyone who reaches a worker's port can run code in it", versionNumbers{2, 2, 1}, []versionNumbers{{1, 2, 4}, {2, 1, 1}}},
		{"CVE-2026-35337", "a submitter's Kerberos credential can run code in the JVM that reads it", versionNumbers{2, 8, 6}, nil},
		{"CVE-2026-82435", "anyone who reaches a worker's port can exhaust its memory", versionNumbers{3, 1, 0}, nil},
		{stateClasses, "Storm's state serializer creates objects of any class that the state store names", versionNumbers{3, 1, 0}, nil},
	}
}

// log4jAdvisories has the versions of log4j-core. The second one completes the fix of the first.
func log4jAdvisories() []advisory {
	return []advisory{
		{"CVE-2021-44228", "logged text can run code", versionNumbers{2, 15, 0}, []versionNumbers{{2, 3, 1}, {2, 12, 2}}},
		{"CVE-2021-45046", "text in a logged thread context can run code", versionNumbers{2, 16, 0}, []versionNumbers{{2, 3, 1}, {2, 12, 3}}},
	}
}

// zookeeperAdvisories has the versions of ZooKeeper's client. Both records begin with 3.8.0.
func zookeeperAdvisories() []advisory {
	return []advisory{
		{"CVE-2026-24281", "whoever controls reverse DNS can pass for a ZooKeeper server", versionNumbers{3, 9, 5}, []versionNumbers{{3, 8, 6}}},
		{"CVE-2026-24308", "ZooKeeper's client logs secrets of its configuration", versionNumbers{3, 9, 5}, []versionNumbers{{3, 8, 6}}},
	}
}

// shadedZookeeper returns the version of ZooKeeper in the storm-shaded-deps of a directory, or "".
func shadedZookeeper(dir string) string {
	jars, _ := filepath.Glob(filepath.Join(dir, "storm-shaded-deps-*.jar"))
	for _, jar := range jars {
		artifacts, _ := jarparts.Read(jar) // The check of the Storm home reports a damaged JAR.
		for _, a := range artifacts {
			if a.Group == "org.apache.zookeeper" && a.Name == "zookeeper" {
				return a.Version
			}
		}
	}
	return ""
}

func noteShadedZookeeper(f *Finding, dirs []string, action string) {
	version := ""
	for _, dir := range dirs {
		version = cmp.Or(version, shadedZookeeper(dir))
	}
	noteZookeeper(f, version, "Storm's workers", action)
}

// noteZookeeperJars covers the client that is not shaded, which comes with Hadoop's libraries.
func noteZookeeperJars(f *Finding, dirs []string) {
	const action = "Only plug-ins and topologies use a ZooKeeper JAR that is not shaded. Replace it and zookeeper-jute with 3.8.6 or 3.9.5, or a later patch."
	for _, dir := range dirs {
		jars, _ := filepath.Glob(filepath.Join(dir, "zookeeper-3.*.jar"))
		for _, jar := range jars {
			version := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(jar), "zookeeper-"), ".jar")
			noteZookeeper(f, version, jar, action)
		}
	}
}

func noteZookeeper(f *Finding, version, where, action string) {
	r, _ := parseNumbers(version) // An unknown version counts as 0.0.0.
	for _, a := range zookeeperAdvisories() {
		if a.affects(r) && !r.before(versionNumbers{3, 8, 0}) {
			f.note(Warning, fmt.Sprintf("%s: %s (ZooKeeper %s in %s; fixed in ZooKeeper 3.9.5)", a.id, a.risk, version, where), action)
		}
	}
}

func (a advisory) affects(r versionNumbers) bool {
	return r.before(a.fixed) && !slices.ContainsFunc(a.backports, func(b versionNumbers) bool { return r[0] == b[0] && r[1] == b[1] && !r.before(b) })
}

// advisoriesOf begins the subject of a release's finding.
const advisoriesOf = "known vulnerabilities of Storm "

// checkAdvisories warns of each vulnerable Storm release on this machine.
func checkAdvisories(in Input) (findings []Finding) {
	if !in.runs(config.DaemonNimbus | config.DaemonSupervisor) {
		return nil
	}
	if home := command.Libraries(in.Sources); home != "" {
		findings = judgeAdvisories(in.Sources.StormVersion, config.WorkerLibs(home), "STORM_HOME", filepath.Join(home, "lib"))
	}
	const key = config.SupervisorWorkerVersionClasspathMap
	paths := config.Conf(in.Conf.Map(key))
	for _, version := range slices.Sorted(maps.Keys(paths)) {
		if stormversion.Parse(version) != stormversion.Parse(in.Sources.StormVersion) { // otherwise the entry is not used
			dirs := filepath.SplitList(strings.ReplaceAll(paths.String(version, ""), "/*", ""))
			findings = append(findings, judgeAdvisories(version, dirs, key)...)
		}
	}
	for i := range findings {
		if findings[i].Subject == advisoriesOf+stormhome.Storm2 && stormhome.Releases(in.Sources.StormHome) != nil {
			findings[i].Action = "Move the topologies and the cluster's default to Storm 3, which this Storm home has too, as docs/operate/upgrade.md describes. " +
				"Until then, close the workers' ports to untrusted hosts."
		}
	}
	return findings
}

// judgeAdvisories returns at most one finding for the release whose JARs are in dirs. setting is what selects that release.
// serverDirs have the JARs that only its client and plug-ins get.
func judgeAdvisories(version string, dirs []string, setting string, serverDirs ...string) []Finding {
	f := Finding{Area: Security, Subject: advisoriesOf + version, Verdict: Works}
	action := `Run "gust storm-home VERSION --dir DIR" for a release with the fixes, name it in ` + setting + ", and restart the daemons and workers. " +
		"Storm 3 needs Java 25. A topology runs only on the major release that submitted it, so keep the old one in " +
		config.SupervisorWorkerVersionClasspathMap + " until all have been submitted again. Until then, close the workers' ports to untrusted hosts."
	if stormversion.GraphsDiffer(version, stormversion.GraphRelease) {
		action += " Topologies with Trident or the Streams API do not restart on " + stormversion.GraphRelease +
			" or later: kill them first, and submit them again with the new release."
	}
	r, known := parseNumbers(version)
	for _, a := range advisories() {
		if !known || !a.affects(r) {
			continue
		}
		f.note(Warning, fmt.Sprintf("%s: %s (fixed in %d.%d.%d)", a.id, a.risk, a.fixed[0], a.fixed[1], a.fixed[2]), action)
		if a.id == stateClasses {
			f.note(Warning, "That fix covers only Storm's providers, such as that for Redis. gust's provider accepts unregistered classes on every release of Storm.",
				"On any release, let only those who may run code in a topology change, import or restore its keyed state.")
		}
	}
	for _, dir := range dirs { // Operators often replace Log4j alone, so the JAR counts and not Storm's version.
		jars, _ := filepath.Glob(filepath.Join(dir, "log4j-core-2.*.jar"))
		for _, jar := range jars {
			r, ok := parseNumbers(strings.TrimPrefix(filepath.Base(jar), "log4j-core-"))
			if i := slices.IndexFunc(log4jAdvisories(), func(a advisory) bool { return a.affects(r) }); ok && i >= 0 {
				a := log4jAdvisories()[i]
				f.note(Warning, fmt.Sprintf("%s: %s through %s (fixed in Storm 2.4.0)", a.id, a.risk, filepath.Base(jar)), action)
			}
		}
	}
	noteShadedZookeeper(&f, dirs, action)
	noteZookeeperJars(&f, slices.Concat(dirs, serverDirs))
	if f.Verdict == Works {
		return nil
	}
	return []Finding{f}
}
