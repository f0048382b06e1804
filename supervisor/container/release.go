// SPDX-License-Identifier: Apache-2.0

package container

// This file holds what depends on the Storm release that a Java worker runs, which need not be that of the Storm home.

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/localstate"
)

// wantedVersion is the version that the topology asks for. If its client has named none, Nimbus has noted one in its conf. A topology
// with neither is older than that note, and so stays on the oldest release of the Storm home.
func (c Command) wantedVersion() string {
	oldest := c.Host.StormVersion
	for version := range c.Host.Libraries {
		if stormversion.Compare(version, oldest) < 0 {
			oldest = version
		}
	}
	return cmp.Or(c.Topology.Version, c.Topology.Conf.String(config.GustStormVersion, ""),
		c.Host.Conf.String(config.SupervisorWorkerDefaultVersion, oldest))
}

// onOwnRelease returns the command with the worker's release as that of the Storm home, if the home has it. The worker then gets the
// home's extlib and a class-data archive, which a class path from the map does not.
func (c Command) onOwnRelease() Command {
	if version := c.release().Version; c.Host.Libraries[version] != "" {
		c.Host.StormVersion = version
	}
	return c
}

// release is the release that the worker runs. Its Entry is the class path, unless it is the release of the Storm home.
func (c Command) release() stormversion.Release {
	release, _ := stormversion.Choose(c.Host.Conf.Map(config.SupervisorWorkerVersionClasspathMap), c.Host.StormVersion, c.wantedVersion())
	return release
}

// ChecksHostNames reports whether the worker looks for the host of each other worker in its certificate, as Storm does since 3.1.
func (c Command) ChecksHostNames() bool {
	setting := func(key string, usual bool) bool { return c.Topology.Conf.Bool(key, c.Host.Conf.Bool(key, usual)) }
	return setting(config.StormMessagingNettyTlsEnable, false) && setting(config.StormMessagingNettyTlsHostnameVerification, true) &&
		!stormversion.Parse(c.release().Version).Before(3, 1)
}

// accessOptions returns the stormhome.AccessOptions of the worker's Java.
func (c Command) accessOptions() []string {
	return stormhome.AccessOptions(c.Host.javaMajor(c.release().Version))
}

// java is the program that runs the workers of a release.
func (h Host) java(version string) string {
	home := cmp.Or(stormversion.OfLine(h.Conf.Map(config.GustWorkerJavaHomeMap), version), h.JavaHome)
	if strings.TrimSpace(home) == "" {
		return "java"
	}
	return filepath.Join(home, "bin", "java")
}

// libs returns the directories of the Storm home that hold the workers' JARs. Only Storm 3 has a lib-common.
func (h Host) libs() []string {
	libs := config.WorkerLibs(cmp.Or(h.Libraries[h.StormVersion], h.StormHome))
	if stormversion.Parse(h.StormVersion).Major < 3 {
		return libs[1:]
	}
	return libs
}

// delegate returns the value of storm.meta.serialization.delegate that must be passed to the worker, or "" if it finds a suitable one by itself.
// Releases before Storm 3 lack the Zstd bridge, under which gust writes gzip. A release from the map may have a storm.yaml of its own, which
// does not say that the cluster state is uncompressed.
func (c Command) delegate() string {
	const pkg = "org.apache.storm.serialization."
	release := c.release()
	switch class := c.Host.Conf.String(config.StormMetaSerializationDelegate, ""); {
	case class == pkg+"ZstdBridgeThriftSerializationDelegate" && stormversion.Parse(release.Version).Before(3, 0):
		return pkg + "GzipBridgeThriftSerializationDelegate"
	case class == pkg+"ThriftSerializationDelegate" && release.Entry != "":
		return class
	}
	return ""
}

// provideConf makes sure that a Java worker finds a storm.yaml that its release can read. A class path from the map is used as it is if
// it has a storm.yaml, because Storm allows only one. Otherwise the worker gets the supervisor's.
func provideConf(layout localstate.Layout, cmd *Command, otherUsers bool) error {
	release, host := cmd.release(), cmd.Host
	hasOwn := release.Entry != "" && config.ClassPathFile(release.Entry) != ""
	if hasOwn && host.StormConfFile == "" {
		return nil
	}
	host.StormVersion = release.Version
	if err := useConfDirCopy(layout, &host, otherUsers); err != nil {
		return err
	}
	cmd.Host.ConfDir, cmd.Host.StormConfFile = host.ConfDir, host.StormConfFile
	cmd.AddConfDir = release.Entry != "" && !hasOwn && host.StormConfFile == ""
	return nil
}
