// SPDX-License-Identifier: Apache-2.0

// This file finds classes in JARs.

package linkage

import (
	"archive/zip"
	"io"
	"strings"

	"github.com/gust-stream/gust/topology/engine/classfile"
)

// maxBytes bounds the class files that one check reads.
const maxBytes = 128 << 20

type entry struct {
	file    *zip.File
	ofStorm bool
}

// classPath has the classes of some JARs by their names.
type classPath struct {
	jars    []*zip.ReadCloser
	entries map[string]entry
	classes map[string]*classfile.Class
	bytes   int
}

func openClassPath(stormJars, topologyJars []string) *classPath {
	p := &classPath{entries: map[string]entry{}, classes: map[string]*classfile.Class{}}
	for _, jar := range stormJars {
		p.add(jar, true)
	}
	for _, jar := range topologyJars {
		p.add(jar, false)
	}
	return p
}

// add enters a JAR. Of Storm's, it leaves out the libraries: what does not fit those is no matter of Storm's release.
func (p *classPath) add(path string, ofStorm bool) {
	jar, err := zip.OpenReader(path)
	if err != nil {
		return
	}
	p.jars = append(p.jars, jar)
	for _, file := range jar.File {
		name, isClass := strings.CutSuffix(file.Name, ".class")
		if !isClass || ofStorm && !strings.HasPrefix(name, "org/apache/storm/") {
			continue
		}
		name = strings.ReplaceAll(name, "/", ".")
		if p.entries[name].file == nil {
			p.entries[name] = entry{file: file, ofStorm: ofStorm}
		}
	}
}

// read returns nil for a class that is absent or cannot be read.
func (p *classPath) read(name string) *classfile.Class {
	class, known := p.classes[name]
	if known || p.entries[name].file == nil || p.bytes > maxBytes {
		return class
	}
	p.classes[name] = nil
	file, err := p.entries[name].file.Open()
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // only read from
	data, err := io.ReadAll(io.LimitReader(file, classfile.MaxSize+1))
	p.bytes += len(data)
	if err == nil {
		p.classes[name], _ = classfile.Read(data) // Java reports a damaged class.
	}
	return p.classes[name]
}

func (p *classPath) close() {
	for _, jar := range p.jars {
		_ = jar.Close() // It was only read from.
	}
}
