// SPDX-License-Identifier: Apache-2.0

// This file computes the digest for "storm jar --if-changed".
//
// The digest covers what the main class can read. What the main class submits is unsuitable, because serialized components often hold random
// values. Besides the JARs and the command line, that is every file and environment variable whose name stands in one of these places:
//
//   - the arguments, the -c values and STORM_JAR_JVM_OPTS;
//   - the string constants of the main class's own packages;
//   - a text file that has been found in this way, such as a Flux file with includes.

package stormcmd

import (
	"archive/zip"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/versions"
	"github.com/gust-stream/gust/topology/engine/classfile"
)

// maxSettingsBytes is the size up to which a file is searched for further names.
const maxSettingsBytes = 1 << 20

var (
	// nameInText matches what may be a path or a variable. Flux writes a variable as ${ENV-NAME}.
	nameInText = regexp.MustCompile(`[^\s\x00-\x1f"'=:,;@$\[\]{}()<>]+`)
	// settingsFile matches the files of a directory that count as settings. Others may be a topology's output.
	settingsFile = regexp.MustCompile(`\.(properties|ya?ml|json|conf|xml|toml|ini|cfg)$`)
	// volatileVariable matches the variables that differ between two runs of one deployment job.
	volatileVariable = regexp.MustCompile(`^(HOSTNAME|PWD|OLDPWD|SHLVL|TERM|_)$`)
)

// build returns the digest. confDir is on the main class's class path.
func (l *JarLine) build(confDir string) (versions.Build, error) {
	in := &inputs{sum: sha256.New(), seen: map[string]bool{}}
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
		in.addNamesIn(text, ".")
	}
	// A change of the daemons' settings must not update every topology.
	in.seen[filepath.Join(confDir, "storm.yaml")] = !slices.Contains(texts, "readStormConfig")
	in.addDirectory(confDir)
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

// inputs adds files and variables to a digest, each once. What cannot be read is left out, because the main class cannot read it either.
type inputs struct {
	sum  hash.Hash
	seen map[string]bool
}

func (in *inputs) addContent(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	in.seen[filepath.Clean(path)] = true
	_, err = io.Copy(in.sum, file)
	return errors.Join(err, file.Close())
}

// addWord adds what a word of the command line names, as a whole or as the value of an option.
func (in *inputs) addWord(word string) {
	_, value, _ := strings.Cut(word, "=")
	for _, path := range []string{word, value} {
		in.addFile(path)
		in.addDirectory(path)
	}
	in.addNamesIn(word, ".")
}

// addNamesIn adds the variables and files that a text names. A relative path may start in the working directory or in dir.
func (in *inputs) addNamesIn(text, dir string) {
	in.addFile(text)
	for _, name := range nameInText.FindAllString(text, -1) {
		in.addVariable(strings.TrimPrefix(name, "ENV-"))
		in.addFile(name)
		in.addFile(filepath.Join(dir, name))
	}
}

func (in *inputs) addVariable(name string) {
	value, isSet := os.LookupEnv(name)
	if isSet && !volatileVariable.MatchString(name) && !in.seen["$"+name] {
		in.seen["$"+name] = true
		fmt.Fprintf(in.sum, "variable %q %q", name, value)
	}
}

func (in *inputs) addDirectory(dir string) {
	entries, _ := os.ReadDir(dir) // Most words name no directory.
	for _, entry := range entries {
		if settingsFile.MatchString(entry.Name()) {
			in.addFile(filepath.Join(dir, entry.Name()))
		}
	}
}

func (in *inputs) addFile(path string) {
	path = filepath.Clean(path)
	isKernels := strings.HasPrefix(path, "/proc/") || strings.HasPrefix(path, "/sys/") || strings.HasPrefix(path, "/dev/")
	if isKernels || in.seen[path] {
		return
	}
	in.seen[path] = true
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	fmt.Fprintf(in.sum, "file %q %d", path, info.Size())
	if in.addContent(path) != nil || info.Size() > maxSettingsBytes {
		return
	}
	if text, err := os.ReadFile(path); err == nil {
		in.addNamesIn(string(text), filepath.Dir(path))
	}
}
