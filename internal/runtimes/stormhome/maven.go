// SPDX-License-Identifier: Apache-2.0

// This file has Maven download Storm's artifacts, and turns its output into progress and into one message.

package stormhome

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const copyGoal = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"

const stormGroup = "org.apache.storm"

// maven runs the user's Maven, so that the user's mirrors, proxies and logins apply.
type maven struct {
	command  string
	work     string // a directory for the project file
	version  string
	options  []string
	progress func(Progress)
}

// errNoRepository says that Maven cannot write its local repository.
var errNoRepository = errors.New("maven cannot write its local repository")

// lackError is a failure of Maven because the repositories lack these versions of libraries.
type lackError struct {
	error
	libraries []coordinates
}

type coordinates struct{ group, artifact, version string }

// project is what Maven is asked for.
type project struct {
	artifacts []string      // of Storm
	managed   bool          // Libraries have the versions of Storm's dependency management, as in Apache's release.
	pinned    []coordinates // exceptions from that
}

// copy puts Storm's artifacts and everything that they need at run time into the directory out. If the repositories lack a version that
// Apache's release has, it takes the one that the library's users ask for, and says so.
func (m *maven) copy(ctx context.Context, out string, artifacts ...string) error {
	wanted := project{artifacts: artifacts, managed: true}
	unmanaged := out + "-unmanaged"
	for {
		err := m.resolve(ctx, out, wanted)
		lack, ok := errors.AsType[lackError](err)
		if !ok {
			return err
		}
		if wanted.pinned == nil {
			if err := m.resolve(ctx, unmanaged, project{artifacts: artifacts}); err != nil {
				return err
			}
		}
		for _, lib := range lack.libraries {
			other := lib
			other.version = versionAmong(jarsIn(unmanaged), lib.artifact)
			if other.version == "" || slices.Contains(wanted.pinned, other) {
				return err
			}
			wanted.pinned = append(wanted.pinned, other)
			m.progress(Progress{Step: fmt.Sprintf("Maven's repositories lack %s:%s %s, which Apache Storm %s has; taking %s instead",
				lib.group, lib.artifact, lib.version, m.version, other.version)})
		}
	}
}

// versionAmong returns the version of a library among the names of JARs, or "".
func versionAmong(jars []string, library string) string {
	at := slices.IndexFunc(jars, func(name string) bool {
		return strings.HasPrefix(name, library+"-") && artifact(name) == artifact(library)
	})
	if at < 0 {
		return ""
	}
	return strings.TrimSuffix(strings.TrimPrefix(jars[at], library+"-"), ".jar")
}

// resolve has Maven copy the JARs of a project into the directory out.
func (m *maven) resolve(ctx context.Context, out string, p project) error {
	pom := filepath.Join(m.work, "pom.xml")
	first := p.artifacts[0]
	if err := os.WriteFile(pom, p.pom(m.version), 0o600); err != nil {
		return err
	}
	err := m.run(ctx, pom, out, first)
	if errors.Is(err, errNoRepository) && m.options == nil {
		// The home directory is read-only, as in many containers. The repository is only a cache.
		m.options = []string{"-Dmaven.repo.local=" + filepath.Join(m.work, "repository")}
		err = m.run(ctx, pom, out, first)
	}
	if name := fmt.Sprintf("%s-%s.jar", first, m.version); err == nil && !exists(filepath.Join(out, name)) {
		return fmt.Errorf("mvn succeeded but copied no %s; check the options in MAVEN_OPTS and ~/.m2/settings.xml", name)
	}
	return err
}

func (p project) pom(version string) []byte {
	pom := []byte(`<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>` + "\n" +
		"<groupId>gust</groupId><artifactId>storm-home</artifactId><version>1</version><dependencyManagement><dependencies>\n")
	const dependency = "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>%s</dependency>\n"
	for _, lib := range p.pinned {
		pom = fmt.Appendf(pom, dependency, lib.group, lib.artifact, lib.version, "")
	}
	if p.managed {
		pom = fmt.Appendf(pom, dependency, stormGroup, "storm", version, "<type>pom</type><scope>import</scope>")
	}
	pom = append(pom, "</dependencies></dependencyManagement><dependencies>\n"...)
	for _, name := range p.artifacts {
		// storm-clojure needs an artifact that no common repository has, and no daemon uses it.
		pom = fmt.Appendf(pom, "<dependency><groupId>org.apache.storm</groupId><artifactId>%s</artifactId><version>%s</version>\n"+
			"<exclusions><exclusion><groupId>org.apache.storm</groupId><artifactId>storm-clojure</artifactId></exclusion></exclusions>\n"+
			"</dependency>\n", name, version)
	}
	return append(pom, "</dependencies></project>\n"...)
}

func (m *maven) run(ctx context.Context, pom, out, artifact string) error {
	// -U: Maven would otherwise remember a failed download for a day.
	args := []string{"-B", "-U", "-f", pom, copyGoal, "-DincludeScope=runtime", "-DoutputDirectory=" + out}
	cmd := exec.CommandContext(ctx, m.command, append(args, m.options...)...)
	reader, writer := io.Pipe()
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = m.work, writer, writer, time.Second
	state := Progress{Step: fmt.Sprintf("Fetching %s %s and its dependencies with Maven", artifact, m.version)}
	m.progress(state)
	said := make(chan []string)
	go func() { said <- m.follow(reader, state) }()
	err := cmd.Run()
	_ = writer.Close() // it cannot fail
	lines := <-said
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("interrupted, and nothing was installed: %w", ctx.Err())
	case len(lines) == 0:
		lines = []string{err.Error()}
	}
	if libraries := lacking(lines); len(libraries) > 0 {
		return lackError{explainMaven(m.version, lines), libraries}
	}
	return explainMaven(m.version, lines)
}

var notFound = regexp.MustCompile(`Could not find artifact ([\w.-]+):([\w.-]+):jar:([\w.+-]+) `)

// lacking returns the libraries, other than Storm's own, of which Maven says that it cannot find them.
func lacking(lines []string) []coordinates {
	var libraries []coordinates
	for _, match := range notFound.FindAllStringSubmatch(strings.Join(lines, "\n"), -1) {
		if lib := (coordinates{match[1], match[2], match[3]}); lib.group != stormGroup && !slices.Contains(libraries, lib) {
			libraries = append(libraries, lib)
		}
	}
	return libraries
}

// follow reports downloads until the output ends. It returns Maven's error lines, or else its last line.
func (m *maven) follow(output io.Reader, state Progress) []string {
	var faults, last []string
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		line := strings.TrimSpace(strings.ReplaceAll(lines.Text(), "\x1b[0m", "")) // some print this even in batch mode
		if _, download, ok := strings.Cut(line, "Downloaded from "); ok {
			if words := strings.Fields(download); len(words) > 1 { // "central: URL (5 MB at 2 MB/s)"
				state.Files, state.Last = state.Files+1, path.Base(words[1])
				m.progress(state)
			}
		} else if fault, ok := strings.CutPrefix(line, "[ERROR] "); ok && len(faults) < MaxMavenErrors {
			faults = append(faults, fault)
		} else if line != "" {
			last = []string{line}
		}
	}
	_, _ = io.Copy(io.Discard, output) // after a line that is too long, Maven must still be able to write
	if faults == nil {
		return last
	}
	return faults
}

// MaxMavenErrors is how many of Maven's error lines are worth keeping.
const MaxMavenErrors = 20

// ownProject matches an error up to the name of gust's temporary project, which means nothing to the user.
var ownProject = regexp.MustCompile(`^.* for project gust:[\w-]+:jar:1:?`)

// MavenCause returns the first error among the lines that Maven logged after "[ERROR] ". Maven 3.8 writes an error on one line. Maven 3.10
// writes it on several, after the line "BUILD FAILURE".
func MavenCause(lines []string) string {
	var parts []string
	for _, line := range lines {
		text, _, isLast := strings.Cut(line, "-> [Help")
		text = strings.TrimSpace(ownProject.ReplaceAllString(text, ""))
		if text != "" && text != "BUILD FAILURE" {
			parts = append(parts, text)
		}
		if isLast {
			break
		}
	}
	return strings.Join(parts, ", ")
}

// explainMaven names the cause of a failure and the next step.
func explainMaven(version string, lines []string) error {
	text := strings.Join(lines, "\n")
	says := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
	}
	// Maven puts the first cause at the end.
	cause := MavenCause(lines)
	if len(cause) > 200 {
		cause = "..." + strings.ToValidUTF8(cause[len(cause)-200:], "")
	}
	const instead = "or name an unpacked Apache Storm release with --storm-home or STORM_HOME"
	switch {
	case says("No space left on device", "Disk quota exceeded"):
		return fmt.Errorf("the disk is full (%s); free about 500 MB for the home and Maven's local repository, and try again", cause)
	case says("Could not create local repository", "Read-only file system", "Permission denied", "AccessDeniedException"):
		return fmt.Errorf("%w (%s); set MAVEN_OPTS=-Dmaven.repo.local=DIR to a writable directory", errNoRepository, cause)
	case says("Could not find artifact org.apache.storm:storm", "Failure to find org.apache.storm:storm"):
		return fmt.Errorf("there is no Apache Storm %s in Maven's repositories; check the version (gust needs 2.0.0 or newer)", version)
	case says("Could not find artifact"):
		return fmt.Errorf("a part of Storm %s is not in Maven's repositories (%s); choose another version, %s", version, cause, instead)
	case says("Could not transfer", "offline mode", "Unknown host", "Network is unreachable"):
		return fmt.Errorf("cannot download Storm %s, because Maven does not reach its repository (%s); check the network and the mirror "+
			"or proxy in ~/.m2/settings.xml, %s", version, cause, instead)
	}
	return fmt.Errorf("mvn could not fetch Storm %s (%s); fix that and try again, %s", version, cause, instead)
}
