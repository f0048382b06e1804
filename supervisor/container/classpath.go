// SPDX-License-Identifier: Apache-2.0

package container

// This file builds a worker's class path and names its main class.

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/topology"
)

// classPath builds the class path, and the JVM options for a class-data archive if one can be used: the archive's own class
// path must be the beginning of the worker's, entry by entry, so the jars of lib-worker are then named one by one instead
// of by a wildcard.
func (c Command) classPath(version string, options []string) (path string, archive []string, err error) {
	beginning, err := stringList(c.Topology.Conf, config.TopologyClasspathBeginning)
	if err != nil {
		return "", nil, err
	}
	end, err := stringList(c.Topology.Conf, config.TopologyClasspath)
	if err != nil {
		return "", nil, err
	}
	framework, own, err := c.frameworkClassPath(version)
	if err != nil {
		return "", nil, err
	}
	libs := 0 // the number of entries that name the home's JARs
	if own {
		libs = len(c.Host.libs())
	}
	if c.MaskingJar != "" {
		framework = slices.Insert(framework, libs, c.MaskingJar)
	}
	if c.StateJar != "" {
		// The JAR goes before extlib, which may hold the provider of an older gust, but after lib-worker, with which an archive must begin.
		framework = slices.Insert(framework, libs, c.StateJar)
	}
	if c.Archive != nil && own && len(beginning) == 0 && !sharesClassData(options) {
		framework = slices.Concat(c.Archive.Jars, framework[libs:])
		archive = []string{"-XX:SharedArchiveFile=" + c.Archive.File}
	}
	entries := slices.Concat(beginning, framework)
	entries = append(entries, filepath.Join(c.Topology.Dir, localstate.TopologyJar))
	entries = append(entries, c.Topology.Dependencies...)
	entries = append(entries, end...)
	return strings.Join(entries, ":"), archive, nil
}

// frameworkClassPath is Storm's part of the class path; own is false if supervisor.worker.version.classpath.map replaced it.
func (c Command) frameworkClassPath(version string) (path []string, own bool, err error) {
	for _, dir := range append(c.Host.libs(), filepath.Join(c.Host.StormHome, "extlib")) {
		path = append(path, dir+"/*")
	}
	if c.Host.ExtClassPath != "" {
		path = append(path, c.Host.ExtClassPath)
	}
	if c.Host.ConfDir != "" { // an empty entry would stand for the working directory
		path = append(path, c.Host.ConfDir)
	}
	value, found, err := c.forVersion(config.SupervisorWorkerVersionClasspathMap, version)
	if err != nil || !found {
		return path, true, err
	}
	path = strings.Split(value, ":")
	if c.AddConfDir && c.Host.ConfDir != "" {
		path = append(path, c.Host.ConfDir)
	}
	return path, false, nil
}

// launcherClass prepares a JVM for what gust adds to a worker, and then runs the worker's own main class.
const launcherClass = "io.github.guststream.launcher.Launcher"

// oldestLauncherJava is the release for which that class is compiled.
const oldestLauncherJava = 11

// launcherArgs returns what precedes the worker's main class. A worker to which gust adds nothing else gets only the guard of its port.
func (c Command) launcherArgs(release string) []string {
	var options []string
	if c.TwinJar != "" {
		options = append(options, "--standby")
	}
	java := c.Host.javaMajor(release)
	canLaunch := java == 0 || java >= oldestLauncherJava
	if c.needsExtensions() {
		options = append(options, "--extend")
	} else if canLaunch && c.wantsExtensions() && stormversion.HasFastPath(release) {
		options = append(options, "--try-extend")
	}
	if len(topology.DetoursOf(c.Topology.Conf)) > 0 {
		options = append(options, "--detours")
	}
	taps := c.Topology.Conf.Bool(config.GustWorkerJavaTap, c.Host.Conf.Bool(config.GustWorkerJavaTap, false))
	canTap := taps && !stormversion.Parse(release).Before(2, 0)
	canGuard := canLaunch && c.StateJar != "" && !stormversion.Parse(release).Before(2, 0)
	switch {
	case options != nil || canTap || c.sharesLogin():
		return slices.Insert(options, 0, launcherClass)
	case canGuard:
		return []string{launcherClass, "--guard-only"}
	}
	return nil
}

// needsExtensions reports whether the worker would compute something else without gust's extensions.
func (c Command) needsExtensions() bool {
	conf := c.Topology.Conf
	return conf[config.GustStateFields] != nil || conf.Bool(config.GustStateTrident, false) || len(conf.Map(config.GustKafkaSpouts)) > 0
}

// wantsExtensions reports whether the worker should have them if its Java allows that.
func (c Command) wantsExtensions() bool {
	hasKafkaSettings := c.StateJar != "" && len(c.Host.Conf.Map(config.GustKafkaSpouts)) > 0
	return c.Topology.Conf.Bool(config.GustWorkerJavaFast, false) || c.drainsExactly() || hasKafkaSettings
}

// drainsExactly reports whether the worker should tell Nimbus when its tuples are done in an update. Its topology must have asked for
// something of gust's.
func (c Command) drainsExactly() bool {
	conf := c.Topology.Conf
	hasKeyedState := strings.HasPrefix(conf.String(config.TopologyStateProvider, ""), "io.github.guststream.")
	asked := conf.Bool(config.GustTopologyUpdate, false) || hasKeyedState || len(conf.Map(config.GustTopologySites)) > 0
	return c.StateJar != "" && asked
}

// mainClass returns the class from supervisor.worker.version.main.map, or else the default of that major version.
func (c Command) mainClass(version string) (string, error) {
	value, found, err := c.forVersion(config.SupervisorWorkerVersionMainMap, version)
	switch {
	case err != nil || found:
		return value, err
	case stormversion.Parse(version).Major == 0:
		return "backtype.storm.daemon.worker", nil
	case stormversion.Parse(version).Major == 1:
		return "org.apache.storm.daemon.worker", nil
	}
	return "org.apache.storm.daemon.worker.Worker", nil
}

// forVersion looks a version up in a map of the supervisor's conf. An entry for the release line of the Storm home is
// ignored.
func (c Command) forVersion(key, version string) (string, bool, error) {
	for v, value := range c.Host.Conf.Map(key) {
		if _, ok := value.(string); !ok {
			return "", false, fmt.Errorf("%s: the value for %s is not a string", key, v)
		}
	}
	release, _ := stormversion.Choose(c.Host.Conf.Map(key), c.Host.StormVersion, version)
	return release.Entry, release.Entry != "", nil
}

// stringList reads a key that holds a string or a list of strings.
func stringList(conf config.Conf, key string) ([]string, error) {
	switch value := conf[key].(type) {
	case nil:
		return nil, nil
	case string:
		return []string{value}, nil
	case []any:
		var list []string
		for _, element := range value {
			text, ok := element.(string)
			if !ok {
				return nil, fmt.Errorf("%s holds %v, which is not a string", key, element)
			}
			list = append(list, text)
		}
		return list, nil
	}
	return nil, fmt.Errorf("%s is neither a string nor a list of strings", key)
}

// sharesClassData reports whether JVM options name a class-data archive of their own or change what an archive depends
// on.
func sharesClassData(options []string) bool {
	for _, option := range options {
		for _, prefix := range []string{
			"-Xshare", "-XX:SharedArchiveFile", "-XX:ArchiveClassesAtExit", "-XX:SharedClassListFile",
			"-XX:DumpLoadedClassList", "-XX:+AutoCreateSharedArchive", "-XX:-UseSharedSpaces", "-XX:AOT",
			"-XX:ObjectAlignmentInBytes", "-Xbootclasspath", "--patch-module", "--upgrade-module-path", "--limit-modules",
		} {
			if strings.HasPrefix(option, prefix) {
				return true
			}
		}
	}
	return false
}
