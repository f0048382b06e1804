// SPDX-License-Identifier: Apache-2.0

// This file is "storm jar" and "storm local": they run the main class of a topology with Storm on the class path.

package stormcmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/linkage"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/artifacts"
	"github.com/gust-stream/gust/cmd/gust/internal/versions"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/topology"
)

// JarLine is a parsed command line of "storm jar" or "storm local".
type JarLine struct {
	command.Settings
	Jar, Class string
	Args       []string
	jars       []string
	artifacts  artifacts.Request
	server     bool // the class path has storm-server
	ifChanged  bool
	JvmOptions []string // beside those of every client
	provider   string   // the JAR of the state provider, while run has written it
	ConfDir    string   // in place of the one that the conf was read from; "" keeps that
	Quiet      bool     // what the JVM prints is shown only when it fails

	release string // the value of gust.storm.version for the submit, or ""
}

const localCluster = "org.apache.storm.LocalCluster"

const jarHelp = "The options may stand anywhere before a \"--\"; everything else goes to the main class. STORM_JAR_JVM_OPTS holds further options\n" +
	"for the JVM, and JAVA_HOME selects it. storm-env.sh in the conf directory may set both."

func newJar() *cobra.Command {
	var line JarLine
	cmd := &cobra.Command{
		Use:   "jar TOPOLOGY-JAR MAIN-CLASS [ARG ...]",
		Short: "Run a topology's main class, which submits the JAR",
		Long: "Runs the main class with Storm's client JARs, the conf and the topology's JAR on the class path, so that StormSubmitter\n" +
			"uploads the JAR, together with those of --jars and --artifacts. With -c gust.topology.update=true, it replaces the running\n" +
			"topology of the same name, and the command returns when the new version is healthy or has been rolled back.\n\n" + jarHelp,
		Example: "  storm jar app.jar com.example.WordCount words -c topology.workers=2\n" +
			"  storm jar app.jar com.example.WordCount words -c gust.topology.update=true\n" +
			"  storm jar app.jar com.example.Orders --artifacts 'org.apache.kafka:kafka-clients:3.9.0^org.slf4j:slf4j-api'",
		RunE: func(cmd *cobra.Command, args []string) error {
			line.Jar, line.Class, line.Args = args[0], args[1], args[2:]
			return line.Run(cmd.Context())
		},
	}
	line.register(cmd)
	cmd.Flags().BoolVar(&line.server, "storm-server-classpath", false, "run the main class with storm-server too, which workers do not have")
	cmd.Flags().BoolVar(&line.ifChanged, "if-changed", false, "update the topology, but do nothing if one runs that was made from the same JARs, command line and settings files")
	return cmd
}

func newLocal() *cobra.Command {
	line := JarLine{Class: localCluster, server: true}
	var seconds int32
	var debug, zookeeper string
	cmd := &cobra.Command{
		Use:   "local TOPOLOGY-JAR MAIN-CLASS [ARG ...]",
		Short: "Run a topology's main class against Storm's LocalCluster, in one JVM",
		Long: "Works like \"storm jar\", but StormSubmitter submits to a simulated cluster inside the JVM, which stops after --local-ttl.\n" +
			"\"gust dev\" runs a real cluster on this machine instead.\n\n" + jarHelp,
		Example: "  storm local app.jar com.example.WordCount words --local-ttl 60",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := atLeast(cmd, "local-ttl", seconds, 0); err != nil {
				return err
			}
			line.Jar, line.Args = args[0], args[1:]
			line.JvmOptions = []string{fmt.Sprint("-Dstorm.local.sleeptime=", seconds)}
			if debug != "" {
				line.JvmOptions = append(line.JvmOptions, "-agentlib:jdwp="+debug)
			}
			if zookeeper != "" {
				line.JvmOptions = append(line.JvmOptions, "-Dstorm.local.zookeeper="+zookeeper)
			}
			return line.Run(cmd.Context())
		},
	}
	line.register(cmd)
	flags := cmd.Flags()
	flags.Int32Var(&seconds, "local-ttl", 20, "seconds for which the cluster runs after the main method has returned")
	flags.StringVar(&debug, "java-debug", "", "parameters of -agentlib:jdwp, such as transport=dt_socket,server=y,address=localhost:8000")
	flags.StringVar(&zookeeper, "local-zookeeper", "", "`HOST[:PORT]` of a ZooKeeper server to use instead of one inside the JVM")
	return cmd
}

// register adds what "storm jar" and "storm local" have in common.
func (l *JarLine) register(cmd *cobra.Command) {
	l.Register(cmd)
	cmd.DisableFlagParsing = true
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) < 2 {
			return command.Usagef("storm %[1]s needs a topology JAR and a main class; see storm %[1]s --help", cmd.Name())
		}
		return nil
	}
	flags, request := cmd.Flags(), &l.artifacts
	flags.Func("jars", "JARs to ship beside the topology's own, as `FILE,...`", func(list string) error {
		l.jars = append(l.jars, strings.FieldsFunc(list, func(r rune) bool { return r == ',' })...)
		return nil
	})
	flags.StringVar(&request.Artifacts, "artifacts", "", "Maven artifacts to ship with their dependencies, as `GROUP:ARTIFACT:VERSION,...`; ^GROUP:ARTIFACT after one excludes a dependency")
	flags.StringVar(&request.Repositories, "artifactRepositories", "", "repositories to use beside Maven Central, as `NAME^URL,...`")
	flags.StringVar(&request.LocalRepository, "mavenLocalRepositoryDirectory", "", "`DIR` that keeps the downloads (default ~/.m2/repository)")
	flags.StringVar(&request.ProxyURL, "proxyUrl", "", "`URL` of a proxy for the downloads")
	flags.StringVar(&request.ProxyUsername, "proxyUsername", "", "user name at the proxy")
	flags.StringVar(&request.ProxyPassword, "proxyPassword", "", "password at the proxy")
}

// Run runs the main class in a JVM.
func (l *JarLine) Run(ctx context.Context) error {
	for _, file := range append([]string{l.Jar}, l.jars...) {
		if info, err := os.Stat(file); err != nil {
			return fmt.Errorf("topology JAR: %w", err)
		} else if info.IsDir() {
			return fmt.Errorf("topology JAR: %s is a directory", file)
		}
	}
	if l.ifChanged {
		l.Options = append(l.Options, config.GustTopologyUpdate+"=true")
	}
	conf, sources, err := l.loadRelease(ctx)
	if err != nil {
		return err
	}
	if l.ConfDir != "" {
		sources.ConfDir = l.ConfDir
	}
	if l.Class == localCluster && conf.String(config.TopologyStateProvider, "") == stormcli.GustProvider {
		fmt.Fprintln(os.Stderr, "warning: a LocalCluster has no supervisor that keeps state, so", stormcli.InMemoryProvider, "is used instead of gust's provider")
		l.Options = append(l.Options, config.TopologyStateProvider+"="+stormcli.InMemoryProvider)
	}
	if l.Class == localCluster && (conf[config.GustStateFields] != nil || conf.Bool(config.GustStateTrident, false)) {
		fmt.Fprintln(os.Stderr, "warning: a LocalCluster keeps neither fields nor Trident state; use gust dev to try them")
	}
	if l.provider, err = stormcli.WriteProviderJar(); err != nil { // only a main class that refers to the provider's class needs it
		fmt.Fprintln(os.Stderr, "warning: gust's state provider is not on the class path:", err)
	} else {
		defer os.Remove(l.provider) //nolint:errcheck // it is a temporary file
	}
	if l.isUpdate() {
		return l.runUpdate(ctx, conf, sources)
	}
	return l.runMain(ctx, conf, sources)
}

func (l *JarLine) isUpdate() bool {
	overrides, _ := config.ParseOverrides(l.Options) // Load has checked them.
	return l.Class != localCluster && overrides.Bool(config.GustTopologyUpdate, false)
}

// loadRelease reads the conf with the release of Storm that the main class is to run on.
func (l *JarLine) loadRelease(ctx context.Context) (config.Conf, config.Sources, error) {
	var dial command.Dialer
	if l.Class != localCluster {
		dial = func(ctx context.Context, conf config.Conf) (*leader.Nimbus, error) {
			return command.AwaitNimbus(ctx, conf, time.Minute)
		}
	}
	conf, sources, followsDefault, err := l.LoadClient(ctx, dial)
	if err != nil {
		return nil, sources, err
	}
	if followsDefault && dial != nil {
		l.release = topology.DefaultStorm
	} else if l.isUpdate() { // Nimbus lets an update change the topology's Storm only if it names the release.
		l.release = sources.StormVersion
	}
	return conf, sources, command.NeedJava(ctx, sources)
}

func (l *JarLine) runMain(ctx context.Context, conf config.Conf, sources config.Sources) error {
	argv, err := l.command(ctx, conf, sources)
	if err != nil {
		return err
	}
	if l.Class != localCluster {
		l.warnOfLinkage(argv[len(argv)-len(l.Args)-2], sources)
	}
	began := time.Now()
	if l.Class == localCluster {
		return runProgram(ctx, argv, os.Stdout, os.Stderr)
	}
	submitted, err := l.runSubmitter(ctx, argv)
	if err == nil {
		l.warnOfSubmits(ctx, conf, began, submitted)
	}
	return err
}

// runSubmitter runs the JVM, and returns the names of the topologies that it has logged as submitted.
func (l *JarLine) runSubmitter(ctx context.Context, argv []string) (submitted []string, _ error) {
	var said bytes.Buffer
	stdout, stderr := newSubmitLogs()
	if l.Quiet {
		stdout = &submitLog{to: &said}
		stderr = stdout
	}
	err := runProgram(ctx, argv, stdout, stderr)
	stdout.flush()
	stderr.flush()
	if err != nil {
		fmt.Fprint(os.Stderr, said.String())                                  // the program has said why
		if refusal := cmp.Or(stdout.refusal, stderr.refusal); refusal != "" { // A stack trace has followed it.
			fmt.Fprintln(os.Stderr, "gust: "+termtext.Harmless(refusal))
		}
	}
	return slices.Concat(stdout.submitted, stderr.submitted), err
}

// warnOfLinkage names what the main class and its components use of Storm, and what is not on their class path.
func (l *JarLine) warnOfLinkage(classPath string, sources config.Sources) {
	var ofStorm, own []string
	for _, entry := range filepath.SplitList(classPath) {
		jars := []string{entry}
		if dir, isWildcard := strings.CutSuffix(entry, "*"); isWildcard {
			jars = stormhome.Jars(dir)
		}
		if entry != l.Jar && strings.HasPrefix(filepath.Base(entry), "storm-") {
			ofStorm = append(ofStorm, jars...)
		} else if !slices.Contains(config.WorkerLibs(command.Libraries(sources)), filepath.Dir(entry)) {
			own = append(own, jars...)
		}
	}
	if text := linkage.Describe(linkage.Check(ofStorm, own, []string{l.Class}), sources.StormVersion); text != "" {
		termtext.PrintWarnings(os.Stderr, []string{text + ". " + linkage.Remedy})
	}
}

// runUpdate is runMain for a main class whose submits may replace running topologies. It waits for the verdict on those.
func (l *JarLine) runUpdate(ctx context.Context, conf config.Conf, sources config.Sources) error {
	dial := func(ctx context.Context) (*leader.Nimbus, error) { return command.AwaitNimbus(ctx, conf, time.Minute) }
	client := "storm-jar-" + rand.Text()
	if l.ifChanged {
		build, err := l.build(sources.ConfDir, os.Stderr)
		if err != nil {
			return err
		}
		if runs, err := build.Runs(ctx, dial, "", os.Stderr); runs || err != nil {
			return err
		}
		client = build.Mark()
	}
	stop, err := versions.Expect(ctx, dial)
	defer stop()
	if versions.Unsupported(err) {
		fmt.Fprintln(os.Stderr, "warning:", versions.Explain("", err))
		return l.runMain(ctx, conf, sources)
	} else if err != nil {
		return err
	}
	began := time.Now()
	l.Options = append(l.Options, config.GustUpdateClient+"="+client)
	stopReports := versions.ReportDrains(ctx, dial, client, os.Stderr)
	err = l.runMain(ctx, conf, sources)
	stopReports()
	if err != nil {
		return err
	}
	return versions.FollowClient(ctx, dial, client, began, os.Stderr)
}

// runProgram runs a program of the user's on this process's standard input. Its exit status becomes that of the command.
func runProgram(ctx context.Context, argv []string, stdout, stderr io.Writer) error {
	child := exec.CommandContext(ctx, argv[0], argv[1:]...)
	child.Stdin = os.Stdin
	child.Stdout = stdout
	child.Stderr = stderr
	child.Cancel = func() error { return child.Process.Signal(os.Interrupt) }
	err := child.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); err == nil || exited {
		return err
	}
	return fmt.Errorf("run %s: %w", argv[0], err)
}

// command is the JVM's command line, in the form that Storm's own script gives it.
func (l *JarLine) command(ctx context.Context, conf config.Conf, sources config.Sources) ([]string, error) {
	overrides, err := config.ParseOverrides(l.Options)
	if err != nil {
		return nil, command.UsageError{Err: err}
	}
	termtext.PrintWarnings(os.Stderr, config.TopologyWarnings(overrides))
	if l.release != "" {
		overrides = config.Merge(overrides, config.Conf{config.GustStormVersion: l.release})
	}
	options, err := config.StormOptions(overrides)
	if err != nil {
		return nil, err
	}
	userOptions := stormcli.JVMOptions(os.Getenv("STORM_JAR_JVM_OPTS"))
	path, dependencies, err := l.classpath(ctx, conf, sources)
	if err != nil {
		return nil, err
	}
	home := sources.StormHome
	argv := slices.Concat([]string{javaCommand()}, userOptions, l.JvmOptions)
	for _, property := range append(kerberosOptions(conf),
		"-Ddaemon.name=", "-Dstorm.options="+options, "-Dstorm.home="+home, "-Dstorm.log.dir="+config.LogDir(conf, home),
		"-Djava.library.path="+conf.String("java.library.path", ""), "-Dstorm.conf.file="+l.ConfFile,
	) {
		name, _, _ := strings.Cut(property, "=") // STORM_JAR_JVM_OPTS overrides these, as in Storm
		if !slices.ContainsFunc(userOptions, func(option string) bool { return strings.HasPrefix(option, name+"=") }) {
			argv = append(argv, property)
		}
	}
	argv = append(argv, "-Dstorm.jar="+l.Jar, "-Dstorm.dependency.jars="+strings.Join(l.jars, ","),
		"-Dstorm.dependency.artifacts="+dependencies, "-cp", path, l.Class)
	return append(argv, l.Args...), nil
}

// kerberosOptions gives a JVM the Kerberos configuration that gust's own commands use. Java ignores KRB5_CONFIG, and reads only one file.
func kerberosOptions(conf config.Conf) []string {
	for _, path := range append([]string{thriftauth.Krb5Conf(conf)}, filepath.SplitList(os.Getenv("KRB5_CONFIG"))...) {
		if _, err := os.Stat(path); err == nil {
			return []string{"-Djava.security.krb5.conf=" + path}
		}
	}
	return nil
}

// classpath resolves the artifacts. It returns the class path, and the JSON object that tells StormSubmitter which artifacts to upload.
func (l *JarLine) classpath(ctx context.Context, conf config.Conf, sources config.Sources) (path, dependencies string, err error) {
	home := sources.StormHome
	entries := filepath.SplitList(clientClasspath(sources))
	if l.server {
		if entries, err = stormhome.ServerClasspath(home, sources.StormVersion, false); err != nil {
			return "", "", err
		}
	}
	resolved, err := artifacts.Resolver{StormHome: home, Java: javaCommand(), Progress: os.Stderr}.Resolve(ctx, l.artifacts)
	if err != nil {
		return "", "", err
	}
	entries = append(append(entries, l.Jar, sources.ConfDir), l.jars...)
	files := map[string]string{}
	hasUsers := conf.Bool(config.NimbusThriftClientUseTls, false) || thriftauth.Authenticates(conf, thriftauth.Nimbus)
	for _, artifact := range resolved {
		files[artifact.UploadName(hasUsers)] = artifact.Path
		entries = append(entries, artifact.Path)
	}
	object, err := json.Marshal(files)
	entries = slices.DeleteFunc(append(entries, l.provider), func(entry string) bool { return entry == "" })
	return strings.Join(entries, string(os.PathListSeparator)), string(object), err
}

func javaCommand() string {
	if home := os.Getenv("JAVA_HOME"); home != "" {
		return filepath.Join(home, "bin", "java")
	}
	return "java"
}
