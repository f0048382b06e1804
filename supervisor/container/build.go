// SPDX-License-Identifier: Apache-2.0

package container

// This file builds a worker's command line from a Command.

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/netio/trust"
)

// WorkerIDVariable is the environment variable that identifies a worker's descendants, even if they change their
// session or parent.
const WorkerIDVariable = "GUST_WORKER_ID"

// defaultHeapMB is a worker's heap size if neither its assignment nor its topology sets one.
const defaultHeapMB = 768

// Build returns what to execute. It fails only on invalid values, such as a class path entry of the wrong type.
func (c Command) Build() (*Invocation, error) {
	if c.Program != "" {
		return c.buildGo(), nil
	}
	if c.Host.StormHome == "" {
		return nil, fmt.Errorf("worker of %s: its components run on Java, and this supervisor has no Storm home", c.Topology.ID)
	}
	version := c.wantedVersion()
	memory := c.memory()
	options := c.jvmOptions(memory)
	classPath, archive, err := c.classPath(version, options)
	if err != nil {
		return nil, fmt.Errorf("worker of %s: %w", c.Topology.ID, err)
	}
	main, err := c.mainClass(version)
	if err != nil {
		return nil, fmt.Errorf("worker of %s: %w", c.Topology.ID, err)
	}
	env := c.environment()
	args := []string{"-server"}
	release := cmp.Or(c.release().Version, version)
	if slices.Contains(c.launcherArgs(release), "--extend") && stormversion.Parse(release).Before(2, 4) {
		args = append(args, "-XX:+IgnoreUnrecognizedVMOptions")      // The default options of these releases are for Java 8.
		args = append(args, "-D"+config.GustWorkerJavaFast+"=false") // It has not been tested on them, although it may link.
	}
	args = append(args, c.accessOptions()...)
	if c.sharesLogin() {
		args = append(args, "-Dgust.worker.share.login=true")
	}
	args = append(args, c.maskingOptions()...)
	args = append(args, archive...)
	args = append(args, options...)
	if len(c.launcherArgs(release)) > 0 {
		args = append(args, c.Host.portOptions()...)
	}
	args = append(args,
		"-Djava.library.path="+env["LD_LIBRARY_PATH"],
		"-Dstorm.conf.file="+c.Host.StormConfFile,
		"-Dstorm.options="+c.stormOptions(),
		"-Djava.io.tmpdir="+filepath.Join(c.Host.LocalDir, "workers", c.WorkerID, "tmp"),
		"-cp", classPath,
	)
	if c.TwinJar != "" && c.TwinJar != c.StateJar {
		args[len(args)-1] += ":" + c.TwinJar
	}
	args = append(args, c.launcherArgs(release)...)
	args = append(args, main, c.Topology.ID, c.SupervisorID)
	// Workers before 2.0.0 send no heartbeats to the supervisor and take no such argument.
	if !stormversion.Parse(version).Before(2, 0) {
		args = append(args, strconv.Itoa(c.SupervisorPort))
	}
	args = append(args, strconv.Itoa(c.Port), c.WorkerID)
	return &Invocation{Path: c.Host.java(c.release().Version), Args: args, Env: env}, nil
}

// portOptions tell the launcher whom the worker's port serves. They follow the topology's options, which therefore cannot change them.
func (h Host) portOptions() []string {
	options := []string{"-D" + config.GustTrustedNetworks + "=" + strings.Join(config.TrustedNetworks(h.Conf).Strings(), ",")}
	if trust.IsLoopback(h.Bind) && trust.IsLoopback(h.Hostname) {
		options = append(options, "-Dgust.worker.address="+h.Bind)
	}
	return options
}

// memory holds a worker's assigned memory in whole MB. A value of 0 means that none was requested.
type memory struct {
	heap, offHeap int64
}

// memory returns the assigned memory. It rounds up, because too little is worse than too much.
func (c Command) memory() memory {
	var m memory
	if r := c.Resources; r != nil {
		m.heap = int64(math.Ceil(max(r.GetMemOnHeap(), 0)))
		m.offHeap = int64(math.Ceil(max(r.GetMemOffHeap(), 0)))
	}
	if m.heap == 0 {
		m.heap = c.Topology.Conf.Int(config.WorkerHeapMemoryMb, defaultHeapMB)
	}
	return m
}

// jvmOptions are the options whose values depend on conf, in Storm's order.
func (c Command) jvmOptions(m memory) []string {
	host, conf := c.Host, c.Topology.Conf
	options := []string{
		"-Dlogging.sensitivity=" + conf.String(config.TopologyLoggingSensitivity, "S3"),
		"-Dlogfile.name=worker.log",
		"-Dstorm.home=" + host.StormHome,
		"-Dworkers.artifacts=" + host.Artifacts,
		"-Dstorm.id=" + c.Topology.ID,
		"-Dworker.id=" + c.WorkerID,
		"-Dworker.port=" + strconv.Itoa(c.Port),
		"-Dstorm.log.dir=" + host.LogDir,
		"-DLog4jContextSelector=org.apache.logging.log4j.core.selector.BasicContextSelector",
		"-Dstorm.local.dir=" + host.LocalDir,
	}
	if m.heap > 0 {
		options = append(options, "-Dworker.memory_limit_mb="+strconv.FormatInt(m.heap, 10))
	}
	options = append(options, "-Dlog4j.configurationFile="+c.loggingConfig())
	if conf.Bool(config.StormMessagingNettyTlsEnable, host.Conf.Bool(config.StormMessagingNettyTlsEnable, false)) {
		// Netty 4.2 checks a server's host name by default, but Storm's client gives it none, so every handshake would fail.
		options = append(options, "-Dorg.apache.storm.shade.io.netty.handler.ssl.defaultEndpointVerificationAlgorithm=NONE")
	}
	if c.ChecksHostNames() { // The worker must then resolve the name of a peer that has moved, and does so only once.
		options = append(options, "-Dsun.net.inetaddr.ttl=0", "-Dsun.net.inetaddr.negative.ttl=0")
	}
	gc := conf[config.TopologyWorkerGcChildopts]
	if gc == nil {
		gc = host.Conf[config.WorkerGcChildopts]
	}
	options = append(options, c.childOptions(host.Conf[config.WorkerChildopts], m)...)
	options = append(options, c.childOptions(conf[config.TopologyWorkerChildopts], m)...)
	options = append(options, c.childOptions(gc, m)...)
	if host.Conf.Bool(config.WorkerProfilerEnabled, false) {
		options = append(options, c.childOptions(host.Conf[config.WorkerProfilerChildopts], m)...)
	}
	return options
}

func (c Command) loggingConfig() string {
	dir := c.Host.Conf.String(config.StormLog4j2ConfDir, "")
	if strings.TrimSpace(dir) == "" {
		dir = "log4j2"
	}
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(c.Host.StormHome, dir)
	}
	file := filepath.Join(dir, "worker.xml")
	if own := c.Topology.Conf.String(config.TopologyLoggingConfig, ""); own != "" {
		file += "," + own
	}
	return file
}

// childOptions expands the placeholders in one childopts value. A string is split at white space, whereas each element of a list is one option.
func (c Command) childOptions(value any, m memory) []string {
	port := strconv.Itoa(c.Port)
	pairs := []string{"%ID%", port, "%WORKER-ID%", c.WorkerID, "%TOPOLOGY-ID%", c.Topology.ID, "%WORKER-PORT%", port}
	// A placeholder without a value is left in place, so that the JVM's error shows what is missing.
	if m.heap > 0 {
		heap := strconv.FormatInt(m.heap, 10)
		pairs = append(pairs, "%HEAP-MEM%", heap, "%LIMIT-MEM%", heap)
	}
	if m.offHeap > 0 {
		pairs = append(pairs, "%OFF-HEAP-MEM%", strconv.FormatInt(m.offHeap, 10))
	}
	fill := strings.NewReplacer(pairs...)
	var options []string
	switch value := value.(type) {
	case string:
		options = strings.Fields(fill.Replace(value))
	case []any:
		for _, element := range value {
			text, ok := element.(string)
			if text = fill.Replace(text); ok && strings.TrimSpace(text) != "" {
				options = append(options, text)
			}
		}
	}
	return options
}

// environment is what the worker gets beyond the supervisor's own environment.
func (c Command) environment() map[string]string {
	env := map[string]string{}
	for name, value := range c.Topology.Conf.Map(config.TopologyEnvironment) {
		if value != nil {
			env[name] = fmt.Sprint(value)
		}
	}
	resources := filepath.Join(c.Topology.Dir, "resources")
	libraries := []string{
		filepath.Join(resources, strings.ReplaceAll(c.Host.OSName, " ", "_")+"-"+c.Host.OSArch),
		resources,
	}
	if path, ok := c.Host.Conf[config.JavaLibraryPath].(string); ok {
		libraries = append(libraries, path)
	}
	if own, ok := env["LD_LIBRARY_PATH"]; ok {
		libraries = append(libraries, own)
	}
	env["LD_LIBRARY_PATH"] = strings.Join(libraries, ":")
	env[WorkerIDVariable] = c.WorkerID
	return env
}

// stormOptions returns the value of -Dstorm.options, which holds the supervisor's own overrides, the serialization delegate, the intervals and
// the late options. Workers before 2.6 crash on numeric options, so they get those keys in a storm.yaml; see useConfDirCopy.
func (c Command) stormOptions() string {
	var options []string
	if c.Host.StormOptions != "" {
		options = append(options, c.Host.StormOptions)
	}
	if class := c.delegate(); class != "" {
		options = append(options, url.QueryEscape(config.StormMetaSerializationDelegate+"="+class))
	}
	if numbersByOption(c.release().Version) {
		for _, key := range slices.Sorted(maps.Keys(c.Host.Intervals)) {
			options = append(options, url.QueryEscape(fmt.Sprintf("%s=%d", key, c.Host.Intervals[key])))
		}
	}
	if c.LateOptions != "" {
		options = append(options, c.LateOptions)
	}
	return strings.Join(options, ",")
}

// numbersByOption reports whether a worker of that Storm version accepts numbers in -Dstorm.options.
func numbersByOption(version string) bool {
	line := stormversion.Parse(version)
	return line.Known() && !line.Before(2, 6)
}
