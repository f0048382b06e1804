// SPDX-License-Identifier: Apache-2.0

// This file resolves artifacts with Maven, through a temporary project that depends on them.

package artifacts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/format/yamlfile"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

const (
	listGoal = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:list"
	// passwordVariable carries the proxy's password to Maven, so that it is in no file and on no further command line.
	passwordVariable = "GUST_PROXY_PASSWORD"
)

func (r Resolver) withMaven(ctx context.Context, p plan) ([]Artifact, error) {
	mvn, err := exec.LookPath("mvn")
	if err != nil {
		return nil, fmt.Errorf("there is no mvn on the PATH, and no resolver in %s; install Maven, or pass the JARs with --jars", r.toolsDir())
	}
	dir, err := os.MkdirTemp("", "storm-artifacts-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // it is a temporary directory
	args, err := p.writeProject(dir)
	if err != nil {
		return nil, err
	}
	log := &mavenLog{progress: r.Progress}
	cmd := exec.CommandContext(ctx, mvn, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = dir, log, log, time.Second
	cmd.Env = append(os.Environ(), passwordVariable+"="+p.ProxyPassword)
	if err := cmd.Run(); err != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("mvn failed: %s", cmp.Or(stormhome.MavenCause(log.faults), log.lastLine, err.Error())))
	}
	list, err := os.ReadFile(filepath.Join(dir, "list.txt"))
	if err != nil {
		return nil, err
	}
	return parseList(string(list))
}

// writeProject writes Maven's input into dir, and returns the arguments with which Maven is to be run there.
func (p plan) writeProject(dir string) ([]string, error) {
	pom, err := p.pom()
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(dir, "pom.xml"), []byte(pom), 0o600); err != nil {
		return nil, err
	}
	// Without -U, Maven would remember for a day that an artifact was missing.
	args := []string{"-B", "-U", listGoal, "-DincludeScope=runtime", "-DoutputAbsoluteArtifactFilename=true", "-DoutputFile=list.txt"}
	if p.LocalRepository != "" {
		args = append(args, "-Dmaven.repo.local="+p.LocalRepository)
	}
	proxies, mirrors := p.proxies(), p.mirrors()
	if proxies == "" && mirrors == "" {
		return args, nil
	}
	settings, err := userSettings()
	if err != nil {
		return nil, err
	}
	settings = insert(insert(settings, "proxies", proxies), "mirrors", mirrors)
	return append(args, "-s", "settings.xml"), os.WriteFile(filepath.Join(dir, "settings.xml"), []byte(settings), 0o600)
}

// element returns an XML element whose children are given as pairs of name and text. Children without text are left out.
func element(name string, children ...string) string {
	var inner strings.Builder
	for pair := range slices.Chunk(children, 2) {
		if pair[1] != "" {
			inner.WriteString(wrap(pair[0], html.EscapeString(pair[1])))
		}
	}
	if name == "" {
		return inner.String()
	}
	return wrap(name, inner.String())
}

func wrap(name string, inner ...string) string {
	return "<" + name + ">" + strings.Join(inner, "") + "</" + name + ">"
}

func (p plan) pom() (string, error) {
	var dependencies, repositories, pluginRepositories []string
	for _, d := range p.dependencies {
		var exclusions []string
		for _, parts := range d.exclusions {
			if slices.ContainsFunc(parts[2:], func(part string) bool { return part != "*" }) {
				return "", fmt.Errorf("a Maven project cannot exclude by classifier or extension; use ^%s:%s", parts[0], parts[1])
			}
			exclusions = append(exclusions, element("exclusion", "groupId", parts[0], "artifactId", parts[1]))
		}
		dependencies = append(dependencies, wrap("dependency",
			element("", "groupId", d.group, "artifactId", d.artifact, "version", d.version, "type", d.extension, "classifier", d.classifier),
			wrap("exclusions", exclusions...)))
	}
	for _, r := range p.repositories {
		repositories = append(repositories, element("repository", "id", r.id, "url", r.url))
		// Where Maven Central cannot be reached, the plug-in has to come from these repositories too.
		pluginRepositories = append(pluginRepositories, element("pluginRepository", "id", r.id, "url", r.url))
	}
	return wrap("project", element("", "modelVersion", "4.0.0", "groupId", "gust", "artifactId", "storm-jar", "version", "1"),
		wrap("dependencies", dependencies...), wrap("repositories", repositories...), wrap("pluginRepositories", pluginRepositories...)), nil
}

func (p plan) proxies() string {
	if p.proxy == nil {
		return ""
	}
	port, password := "80", ""
	if p.proxy.Scheme == "https" {
		port = "443"
	}
	if p.ProxyPassword != "" {
		password = "${env." + passwordVariable + "}"
	}
	return element("proxy", "id", "storm-jar", "protocol", p.proxy.Scheme, "host", p.proxy.Hostname(), "port", cmp.Or(p.proxy.Port(), port),
		"username", p.ProxyUsername, "password", password)
}

// mirrors makes each plain HTTP repository its own mirror. Maven blocks such repositories otherwise, but the user has named these.
func (p plan) mirrors() string {
	var mirrors strings.Builder
	for _, r := range p.repositories {
		if strings.HasPrefix(r.url, "http:") {
			mirrors.WriteString(element("mirror", "id", r.id, "mirrorOf", r.id, "url", r.url))
		}
	}
	return mirrors.String()
}

// userSettings returns the root element of ~/.m2/settings.xml without comments, so that the user's logins and mirrors stay in effect.
func userSettings() (string, error) {
	const none = "<settings></settings>"
	home, err := os.UserHomeDir()
	if err != nil {
		return none, nil //nolint:nilerr // a user without a home directory has no settings
	}
	data, err := os.ReadFile(filepath.Join(home, ".m2", "settings.xml"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	var kept strings.Builder
	for rest := yamlfile.Text(data); rest != ""; {
		before, after, _ := strings.Cut(rest, "<!--")
		kept.WriteString(before)
		_, rest, _ = strings.Cut(after, "-->")
	}
	if _, root, ok := strings.Cut(kept.String(), "<settings"); ok && strings.Contains(root, "</settings>") {
		return "<settings" + root, nil
	}
	return none, nil
}

// insert puts items at the beginning of a list of the settings, where they take precedence. It adds the list if there is none.
func insert(settings, list, items string) string {
	settings = strings.NewReplacer("<"+list+"/>", "", "<"+list+" />", "").Replace(settings)
	if open := "<" + list + ">"; strings.Contains(settings, open) {
		return strings.Replace(settings, open, open+items, 1)
	}
	return strings.Replace(settings, "</settings>", wrap(list, items)+"</settings>", 1)
}

// parseList reads lines of the form "group:artifact:type[:classifier]:version:scope:/path[ -- module name]".
func parseList(list string) ([]Artifact, error) {
	var found []Artifact
	for line := range strings.Lines(list) {
		head, path, ok := strings.Cut(strings.TrimSpace(line), ":/")
		if !ok || strings.Count(head, ":") < 4 {
			continue
		}
		path, _, _ = strings.Cut(path, "\x1b") // the name of the module may be in color
		path, _, _ = strings.Cut(path, " -- module ")
		path = strings.TrimSuffix(path, " (optional)")
		found = append(found, Artifact{Coordinates: head[:strings.LastIndexByte(head, ':')], Path: "/" + path})
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("mvn listed no artifact: %.200q", list)
	}
	return found, nil
}

// mavenLog passes on the lines about downloaded JARs, and remembers why Maven failed.
type mavenLog struct {
	progress          io.Writer
	pending, lastLine string
	faults            []string
}

func (m *mavenLog) Write(data []byte) (int, error) {
	lines := strings.Split(m.pending+string(data), "\n")
	m.pending = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		m.lastLine = line
		if _, text, ok := strings.Cut(line, "[ERROR] "); ok && len(m.faults) < stormhome.MaxMavenErrors {
			m.faults = append(m.faults, text)
		}
		if address, size, ok := strings.Cut(line, ".jar "); ok && strings.Contains(address, "Downloaded from ") {
			fmt.Fprintln(m.progress, "Downloaded", filepath.Base(address)+".jar", size)
		}
	}
	return len(data), nil
}
