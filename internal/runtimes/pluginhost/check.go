// SPDX-License-Identifier: Apache-2.0

// The check of a host's settings that needs no JVM.

package pluginhost

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// Check reports why a host could not start on this machine: it lacks Java, Storm's server libraries or a class. It runs no plug-in.
// Each line of the error names a conf key.
func (c *Config) Check(ctx context.Context) error {
	if len(c.Plugins) == 0 {
		return nil
	}
	_, classpath, unusable := findRuntime(ctx, c.Home, c.StormVersion)
	var errs []error
	for _, p := range c.Plugins {
		file := strings.ReplaceAll(p.Class, ".", "/") + ".class"
		if unusable != nil {
			errs = append(errs, fmt.Errorf("%s names the Java class %s, which cannot be run: %w", p.Key, p.Class, unusable))
		} else if !slices.ContainsFunc(append(classpath, c.ConfDir), func(entry string) bool { return holds(entry, file) }) {
			errs = append(errs, fmt.Errorf("%s names the class %s, which is not in %s or on STORM_EXT_CLASSPATH_DAEMON",
				p.Key, p.Class, filepath.Join(c.Home, "extlib-daemon")))
		}
	}
	if len(errs) == 0 {
		return nil
	}
	return &NotInstalledError{errors.Join(errs...)}
}

// NotInstalledError is the error of a check that found Java, Storm's libraries or a class missing. It has a line for each plug-in.
type NotInstalledError struct{ causes error }

func (e *NotInstalledError) Error() string { return e.causes.Error() }
func (e *NotInstalledError) Unwrap() error { return e.causes }

// holds reports whether an entry of a class path, which is a JAR, a directory or DIR/*, has a file.
func holds(entry, file string) bool {
	if dir, wildcard := strings.CutSuffix(entry, "/*"); wildcard {
		return slices.ContainsFunc(stormhome.Jars(dir), func(jar string) bool { return holds(jar, file) })
	}
	jar, err := zip.OpenReader(entry)
	if err != nil {
		_, err := fs.Stat(os.DirFS(entry), file)
		return err == nil
	}
	defer jar.Close() //nolint:errcheck // only read from
	return slices.ContainsFunc(jar.File, func(f *zip.File) bool { return f.Name == file })
}
