// SPDX-License-Identifier: Apache-2.0

// This file collects the components of each kind of file.

package main

import (
	"archive/zip"
	"cmp"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/jarparts"
)

type component struct {
	Type    string `json:"type"`
	Group   string `json:"group,omitempty"`
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	URL     string `json:"purl,omitempty"`
	Hashes  []hash `json:"hashes,omitempty"`
}

type hash struct {
	Algorithm string `json:"alg"`
	Content   string `json:"content"`
}

type document struct {
	Format     string               `json:"bomFormat"`
	Spec       string               `json:"specVersion"`
	Metadata   map[string]component `json:"metadata"`
	Components []component          `json:"components"`
}

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: sbom VERSION FILE...")
		os.Exit(2)
	}
	if err := write(os.Stdout, os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "sbom:", err)
		os.Exit(1)
	}
}

func write(out io.Writer, version string, files []string) error {
	all := map[string]component{}
	for _, file := range files {
		found, err := componentsOf(file, version)
		if err != nil {
			return err
		}
		for _, c := range found {
			if key := cmp.Or(c.URL, c.Name+"@"+c.Version); all[key].Hashes == nil { // A library may be both a file and shaded.
				all[key] = c
			}
		}
	}
	d := document{Format: "CycloneDX", Spec: "1.5", Metadata: map[string]component{"component": {Type: "application", Name: "gust", Version: version}}}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		d.Components = append(d.Components, all[key])
	}
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(d)
}

func componentsOf(file, release string) ([]component, error) {
	switch filepath.Ext(file) {
	case ".jar":
		return ofJar(file, release)
	case ".json":
		return ofLockFile(file)
	}
	return ofBinary(file)
}

// library returns a component with the package URL of a registry.
func library(registry, name, version string) component {
	escaped := strings.NewReplacer("@", "%40", "+", "%2B")
	return component{Type: "library", Name: name, Version: version, URL: "pkg:" + registry + "/" + escaped.Replace(name) + "@" + escaped.Replace(version)}
}

func ofBinary(file string) ([]component, error) {
	info, err := buildinfo.ReadFile(file)
	if err != nil {
		return nil, err
	}
	all := []component{library("golang", "stdlib", strings.TrimPrefix(info.GoVersion, "go"))}
	for _, module := range info.Deps {
		module = cmp.Or(module.Replace, module)
		all = append(all, library("golang", module.Path, module.Version))
	}
	return all, nil
}

// ofJar returns the JAR and what it shades. If it does not describe itself, its name and version are those of the file.
func ofJar(file, release string) (all []component, _ error) {
	artifacts, err := jarparts.Read(file)
	if err != nil {
		return nil, err
	}
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	name := strings.TrimSuffix(filepath.Base(file), ".jar")
	if strings.HasPrefix(name, "storm-shaded-deps-") {
		if all, err = ofUndescribedParts(file); err != nil {
			return nil, err
		}
	}
	own := ofJarName(name, release)
	for _, a := range artifacts {
		c := ofArtifact(a)
		classifier, isClassified := strings.CutPrefix(name, a.Name+"-"+a.Version+"-")
		switch {
		case name == a.Name+"-"+a.Version:
			own = c
		case isClassified:
			own = c
			own.URL += "?classifier=" + classifier
		default:
			all = append(all, c)
		}
	}
	sum := sha256.Sum256(content)
	own.Hashes = []hash{{"SHA-256", hex.EncodeToString(sum[:])}}
	return append(all, own), nil
}

// ofUndescribedParts returns the libraries in storm-shaded-deps that leave no pom.properties. Their versions are in its list of
// dependencies, which also has libraries that it does not contain.
func ofUndescribedParts(file string) (all []component, _ error) {
	jar, err := zip.OpenReader(file)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	defer jar.Close() //nolint:errcheck // nothing was written
	list, err := fs.ReadFile(jar, "META-INF/DEPENDENCIES")
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	entry := regexp.MustCompile(`(\S+):(libthrift|asm|snappy-java):\w+:(\S+)`)
	for _, parts := range entry.FindAllStringSubmatch(string(list), -1) {
		all = append(all, ofArtifact(jarparts.Artifact{Group: parts[1], Name: parts[2], Version: parts[3]}))
	}
	return all, nil
}

func ofArtifact(a jarparts.Artifact) component {
	c := library("maven", a.Group+"/"+a.Name, a.Version)
	c.Group = a.Group
	c.Name = a.Name
	return c
}

// ofJarName describes a JAR by the name of its file, without the extension. gust's own are in no registry, and have the release's version.
func ofJarName(name, release string) component {
	if strings.HasPrefix(name, "gust-") {
		return library("generic", name, release)
	}
	parts := regexp.MustCompile(`^(.+?)-(\d.*)$`).FindStringSubmatch(name)
	if parts == nil {
		return component{Type: "library", Name: name}
	}
	if group := groupOf(parts[1]); group != "" {
		return ofArtifact(jarparts.Artifact{Group: group, Name: parts[1], Version: parts[2]})
	}
	return component{Type: "library", Name: parts[1], Version: parts[2]}
}

// groupOf returns the Maven group of a bundled JAR that does not describe itself, or "".
func groupOf(artifact string) string {
	return map[string]string{
		"asm":            "org.ow2.asm",
		"bcpkix-jdk18on": "org.bouncycastle",
		"bcprov-jdk18on": "org.bouncycastle",
		"bcutil-jdk18on": "org.bouncycastle",
		"jspecify":       "org.jspecify",
		"objenesis":      "org.objenesis",
		"rocksdbjni":     "org.rocksdb",
		"snappy-java":    "org.xerial.snappy",
	}[artifact]
}

// ofLockFile leaves out the packages that only build and test the web page.
func ofLockFile(file string) (all []component, _ error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var lock struct {
		Packages map[string]struct {
			Version          string
			Dev, DevOptional bool
		}
	}
	if err := json.Unmarshal(text, &lock); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	const dir = "node_modules/"
	for path, p := range lock.Packages {
		if _, after, ok := strings.CutLast(path, dir); ok && !p.Dev && !p.DevOptional {
			all = append(all, library("npm", after, p.Version))
		}
	}
	return all, nil
}
