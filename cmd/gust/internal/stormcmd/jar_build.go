// SPDX-License-Identifier: Apache-2.0

// This file computes the digest for "storm jar --if-changed".
//
// The digest covers what the main class can read. What the main class submits is unsuitable, because serialized components often hold random
// values. Besides the JARs and the command line, that is every file and environment variable whose name stands in one of these places:
//
//   - the arguments, the -c values and STORM_JAR_JVM_OPTS;
//   - the string constants of the main class's own packages;
//   - a text file that has been found in this way, such as a Flux file with includes.
//
// A name may contain placeholders, such as ${stage}/part.yaml. A pipe cannot be read twice, so a main class that gets one always runs.

package stormcmd

import (
	"archive/zip"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/versions"
	"github.com/gust-stream/gust/topology/engine/classfile"
)

// build returns the digest. confDir is on the main class's class path.
func (l *JarLine) build(confDir string, progress io.Writer) (versions.Build, error) {
	in := &inputs{sum: sha256.New(), seen: map[string]bool{}, definitions: map[string][]map[string]string{}}
	fmt.Fprintf(in.sum, "%q %q %q %q", l.Class, l.Args, l.Options, l.artifacts.Artifacts)
	for _, name := range append([]string{l.Jar}, l.jars...) {
		if err := in.addContent(name); err != nil {
			return nil, fmt.Errorf("topology JAR: %w", err)
		}
	}
	options := stormcli.JVMOptions(os.Getenv("STORM_JAR_JVM_OPTS"))
	for _, option := range options {
		fmt.Fprintf(in.sum, "option %q", option)
	}
	for _, word := range slices.Concat(l.Args, l.Options, options) {
		in.addWord(word)
	}
	texts, err := l.textsInJar()
	if err != nil {
		return nil, fmt.Errorf("topology JAR: %w", err)
	}
	for _, text := range texts {
		in.addText(text, ".")
	}
	// A change of the daemons' settings must not update every topology.
	in.seen[filepath.Join(confDir, "storm.yaml")] = !slices.Contains(texts, "readStormConfig")
	in.addDirectory(confDir)
	in.addSubstitutedNames()
	if in.pipe != "" {
		fmt.Fprintf(progress, "The input from %q cannot be compared with the running version's, so it counts as changed.\n", in.pipe)
		fmt.Fprint(in.sum, rand.Text())
	}
	return in.sum.Sum(nil), nil
}

// textsInJar returns the string constants of the main class's own packages, and the resources that an argument names.
func (l *JarLine) textsInJar() (texts []string, _ error) {
	jar, err := zip.OpenReader(l.Jar)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, err
	}
	defer jar.Close() //nolint:errcheck // only read
	for _, entry := range jar.File {
		isArgument := slices.Contains(l.Args, entry.Name) || slices.Contains(l.Args, "/"+entry.Name)
		isWanted := isArgument || isOwnClass(entry.Name, l.Class)
		if !isWanted || entry.UncompressedSize64 > maxSettingsBytes {
			continue
		}
		data, err := fs.ReadFile(jar, entry.Name)
		if err != nil { // The JVM cannot read it either.
			continue
		}
		if class, err := classfile.Read(data); err == nil {
			texts = append(texts, textsOf(class)...)
		} else {
			texts = append(texts, string(data))
		}
	}
	return texts, nil
}

func textsOf(class *classfile.Class) []string {
	texts := class.Strings()
	if slices.ContainsFunc(class.References(), func(r classfile.Reference) bool { return r.Name == "readStormConfig" }) {
		texts = append(texts, "readStormConfig")
	}
	return texts
}

// isOwnClass reports whether an entry of a JAR is a class that shares the first two parts of its package with the main class.
func isOwnClass(entry, main string) bool {
	root := func(parts []string) []string { return parts[:min(len(parts)-1, 2)] }
	return strings.HasSuffix(entry, ".class") && slices.Equal(root(strings.Split(entry, "/")), root(strings.Split(main, ".")))
}
