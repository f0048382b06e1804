// SPDX-License-Identifier: Apache-2.0

// The libraries of a Storm home, and the configuration on the class path of another Storm release.

package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// WorkerLibs returns the directories of a Storm home that can hold the workers' JARs, in class path order. Apache's releases of
// Storm 3 keep the JARs that workers and daemons share, storm-client among them, in lib-common.
func WorkerLibs(stormHome string) []string {
	return []string{filepath.Join(stormHome, "lib-common"), filepath.Join(stormHome, "lib-worker")}
}

// ClassPathDefaults returns the defaults of the Storm release on a Java class path. They are in its storm-client JAR, or in storm-core
// before Storm 2. The error is an [fs.ErrNotExist] if the class path has neither.
func ClassPathDefaults(classPath string) (Conf, error) {
	for _, entry := range filepath.SplitList(classPath) {
		jars := []string{entry}
		if filepath.Base(entry) == "*" {
			jars, _ = filepath.Glob(filepath.Join(escapeGlob(filepath.Dir(entry)), "*.jar")) // the pattern is valid
		}
		for _, jar := range jars {
			if name := filepath.Base(jar); !strings.HasSuffix(name, ".jar") || !strings.HasPrefix(name, "storm-client") && !strings.HasPrefix(name, "storm-core") {
				continue
			}
			defaults, _, err := readJar(jar)
			if err == nil {
				return defaults, nil
			}
			if !errors.Is(err, fs.ErrNotExist) {
				return nil, fmt.Errorf("read defaults of Storm from %s: %w", jar, err)
			}
		}
	}
	return nil, fmt.Errorf("storm-client or storm-core JAR on the class path %s: %w", classPath, fs.ErrNotExist)
}

// ClassPathFile returns the storm.yaml in the first directory of a Java class path that has one, or "".
func ClassPathFile(classPath string) string {
	for _, entry := range filepath.SplitList(classPath) {
		if file := filepath.Join(entry, stormYAML); filepath.IsAbs(entry) && isFile(file) {
			return file
		}
	}
	return ""
}

// ForRelease returns the conf from which a topology takes its defaults if its workers run on the Storm release of a class path. Values
// of conf that are the built-in defaults give way to the defaults of that release, and are dropped under a key that the release lacks,
// if Storm 3 has added it or they name one of Storm's classes. The topology keys in the class path's own storm.yaml override both.
func ForRelease(conf Conf, classPath string) (Conf, error) {
	defaults, err := ClassPathDefaults(classPath)
	if err != nil {
		return nil, err
	}
	out := Merge(defaults, nil)
	for key, value := range conf {
		_, theirs := defaults[key]
		added := InRelease(key, 3) && !InRelease(key, 2)
		dropped := theirs || added || strings.Contains(fmt.Sprint(value), "org.apache.storm.")
		if !dropped || !IsBuiltinDefault(key, value) {
			out[key] = value
		}
	}
	if file := ClassPathFile(classPath); file != "" {
		own, err := readYAMLFile(file, &Sources{})
		if err != nil {
			return nil, err
		}
		for key, value := range own {
			if strings.HasPrefix(key, "topology.") {
				out[key] = value
			}
		}
	}
	return out, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
