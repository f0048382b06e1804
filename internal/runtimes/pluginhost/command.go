// SPDX-License-Identifier: Apache-2.0

// The settings of a host, and the command line of its JVM.

package pluginhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

const mainClass = "io.github.guststream.plugins.Host"

// Plugin is a Java class that a conf names.
type Plugin struct {
	// Service is the kind of the plug-in, under which it is called.
	Service string `json:"service"`
	// Key is the conf key that names the class. Errors quote it.
	Key   string `json:"key"`
	Class string `json:"class"`
	// Argument is JSON that some services pass to the plug-in, or nil.
	Argument json.RawMessage `json:"argument,omitempty"`
}

// Config holds the settings of a Host.
type Config struct {
	// Conf is the daemon's conf, which the plug-ins are prepared with.
	Conf    config.Conf
	Plugins []Plugin
	// Home is the Storm home, and StormVersion is its release.
	Home, StormVersion string
	// ConfDir is added to the class path, where plug-ins look for their YAML files. It may be "".
	ConfDir string
	// Dir is a directory that belongs to the daemon alone. The host's JAR is written there. With "", a temporary directory is used.
	Dir string
	// Options are options of the JVM, which those of gust.plugins.childopts override.
	Options []string
	// Optional lets the daemon run while the plug-ins cannot be loaded. A failed first start is then treated like a crash.
	Optional bool
}

// timeout returns how long a plug-in may take for one call.
func (c *Config) timeout() time.Duration {
	return time.Duration(c.Conf.Int(config.GustPluginsTimeoutSecs, 30)) * time.Second
}

func findRuntime(ctx context.Context, home, stormVersion string) (java stormhome.Java, classpath []string, err error) {
	if home == "" {
		return java, nil, errors.New(`there is no Storm home; lay one out with "gust storm-home", or name one with --storm-home`)
	}
	if classpath, err = stormhome.ServerClasspath(home, stormVersion, true); err != nil {
		return java, nil, err
	}
	java, err = stormhome.FindJava(ctx, stormVersion)
	return java, classpath, err
}

// commandLine writes the host's JAR and returns the command that runs it. It lists the JARs again for each start, so a restart picks up
// a replaced plug-in.
func (c *Config) commandLine(ctx context.Context) ([]string, error) {
	java, classpath, err := findRuntime(ctx, c.Home, c.StormVersion)
	if err != nil {
		return nil, err
	}
	jar := filepath.Join(c.Dir, "gust-plugins.jar")
	if err := atomicfile.Write(jar, jar+".tmp", 0o600, jars.Plugins()); err != nil {
		return nil, fmt.Errorf("write the JAR of the plug-in host: %w", err)
	}
	// An empty entry would put the working directory on the class path.
	classpath = slices.DeleteFunc(slices.Concat([]string{jar}, classpath, []string{c.ConfDir}), func(entry string) bool { return entry == "" })
	line := []string{
		java.Path, "-XX:+ExitOnOutOfMemoryError", "-Dorg.apache.logging.log4j.level=INFO", "-Dstorm.home=" + c.Home,
		"-Dstorm.log.dir=" + config.LogDir(c.Conf, c.Home),
	}
	line = slices.Concat(line, stormhome.AccessOptions(java.Major), c.Options)
	if text, ok := c.Conf[config.GustPluginsChildopts].(string); ok {
		line = append(line, strings.Fields(text)...)
	} else {
		line = append(line, c.Conf.Strings(config.GustPluginsChildopts)...)
	}
	return append(line, "-cp", strings.Join(classpath, string(os.PathListSeparator)), mainClass, "/dev/fd/3", "/dev/fd/4"), nil
}
