// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file finds out which of the configured Storm releases are installed on this machine.

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// libraries returns Config.Libraries.
func libraries(home string) map[string]string {
	dirs := map[string]string{}
	for _, version := range stormhome.Releases(home) {
		dirs[version] = stormhome.Libraries(home, version)
	}
	return dirs
}

// installedReleases reports for each version in the class path map whether its JARs are here. They may be added while the supervisor runs.
func installedReleases(conf config.Conf) map[string]bool {
	installed := map[string]bool{}
	for version, value := range conf.Map(config.SupervisorWorkerVersionClasspathMap) {
		classPath, _ := value.(string)
		installed[version] = slices.ContainsFunc(filepath.SplitList(classPath), mayHaveJar)
	}
	return installed
}

// mayHaveJar is false if an entry of a class path certainly has no JAR. A worker may be able to read what the supervisor cannot.
func mayHaveJar(entry string) bool {
	switch {
	case filepath.Base(entry) != "*" && filepath.Ext(entry) != ".jar":
		return false
	case !filepath.IsAbs(entry):
		return true
	case filepath.Ext(entry) == ".jar":
		_, err := os.Stat(entry)
		return !os.IsNotExist(err)
	}
	files, err := os.ReadDir(filepath.Dir(entry))
	if err != nil {
		return !os.IsNotExist(err)
	}
	return slices.ContainsFunc(files, func(f os.DirEntry) bool { return filepath.Ext(f.Name()) == ".jar" })
}
