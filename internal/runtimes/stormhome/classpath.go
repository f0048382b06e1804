// SPDX-License-Identifier: Apache-2.0

// This file builds the class path of Storm's servers.

package stormhome

import (
	"os"
	"path/filepath"
	"slices"
)

// ServerClasspath returns the class path of a home's release that includes storm-server. With daemon it also has the plug-ins that only
// daemons get: extlib-daemon and STORM_EXT_CLASSPATH_DAEMON.
func ServerClasspath(home, version string, daemon bool) ([]string, error) {
	libraries := Libraries(home, version)
	if err := CheckServer(libraries); err != nil {
		return nil, err
	}
	path := slices.Concat(Jars(home), Jars(filepath.Join(libraries, commonLib)), Jars(filepath.Join(libraries, serverLib)), Jars(filepath.Join(home, "extlib")))
	variables := []string{"STORM_EXT_CLASSPATH"}
	if daemon {
		path = append(path, Jars(filepath.Join(home, "extlib-daemon"))...)
		variables = append(variables, "STORM_EXT_CLASSPATH_DAEMON")
	}
	for _, variable := range variables {
		path = append(path, filepath.SplitList(os.Getenv(variable))...)
	}
	return path, nil
}

// Jars lists the JARs of a directory by name. A directory that cannot be read has none, as for the JVM.
func Jars(dir string) []string {
	jars := jarsIn(dir)
	for i, name := range jars {
		jars[i] = filepath.Join(dir, name)
	}
	return jars
}
