// SPDX-License-Identifier: Apache-2.0

// This file follows the references of a topology's classes.

package linkage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/topology/engine/classfile"
)

const (
	// maxSteps bounds the work for a JAR that is very large or has been made to be slow. What was found until then is reported.
	maxSteps = 2_000_000
	// maxNamed is the most missing things that a description names.
	maxNamed = 8
)

// Missing is a class or a member that a class of the topology uses, and that does not exist.
type Missing struct {
	What   string `json:"what"`
	UsedBy string `json:"used_by"`
	// Fatal is set if one of the given classes cannot even be loaded. Otherwise the code that uses it may never run.
	Fatal bool `json:"fatal"`
}

// check is one run of Check.
type check struct {
	path    *classPath
	steps   int
	missing []Missing
	seen    map[classfile.Reference]bool
}

// Check returns what is missing for some classes and for all that they refer to. Storm's JARs come first on the class path, as in a worker.
// A JAR or a class that cannot be read is left out, and Java then reports it.
func Check(stormJars, topologyJars, classes []string) []Missing {
	c := &check{path: openClassPath(stormJars, topologyJars), seen: map[classfile.Reference]bool{}}
	defer c.path.close()
	if c.path.entries["org.apache.storm.Config"].file == nil {
		return nil // Without Storm, everything would be missing.
	}
	for _, name := range classes {
		c.eachSupertype(name, func(supertype string, class *classfile.Class) bool {
			if c.isMissing(supertype) && class == nil {
				c.note(classfile.Reference{Class: supertype}, name, true)
			}
			return false
		})
	}
	queued := map[string]bool{}
	for queue := slices.Clone(classes); len(queue) > 0 && c.steps < maxSteps; queue = queue[1:] {
		if c.path.entries[queue[0]].ofStorm {
			continue
		}
		for _, next := range c.follow(queue[0]) {
			if !queued[next] {
				queued[next] = true
				queue = append(queue, next)
			}
		}
	}
	return c.missing
}

// follow checks the references of a class, and returns the classes that it names.
func (c *check) follow(name string) (named []string) {
	class := c.path.read(name)
	if class == nil {
		return nil
	}
	for _, r := range class.References() {
		c.steps++
		switch {
		case c.seen[r]:
		case c.isMissing(r.Class):
			c.note(classfile.Reference{Class: r.Class}, name, false)
		case r.Name == "":
			named = append(named, r.Class)
		case c.lacksMember(r):
			c.note(r, name, false)
		}
		c.seen[r] = true
	}
	return named
}

func (c *check) note(r classfile.Reference, user string, fatal bool) {
	what := describe(r)
	if !slices.ContainsFunc(c.missing, func(m Missing) bool { return m.What == what }) {
		c.missing = append(c.missing, Missing{What: what, UsedBy: user, Fatal: fatal})
	}
	c.steps += len(c.missing)
}

// isMissing reports whether a class should be Storm's, and does not exist. Many main classes have a branch for a local cluster, whose classes
// no worker has.
func (c *check) isMissing(class string) bool {
	inStorm := strings.HasPrefix(class, "org.apache.storm.") || strings.HasPrefix(class, "backtype.storm.") || strings.HasPrefix(class, "storm.trident.")
	local := strings.Contains(class, ".storm.Local") || strings.Contains(class, ".storm.ILocal") || strings.HasSuffix(class, ".storm.Testing")
	return inStorm && !local && c.path.entries[class].file == nil
}

// lacksMember reports whether a member is certainly missing from a class that is Storm's or extends one of Storm's.
func (c *check) lacksMember(r classfile.Reference) bool {
	ofStorm := false
	mayExist := c.eachSupertype(r.Class, func(supertype string, class *classfile.Class) bool {
		ofStorm = ofStorm || c.path.entries[supertype].ofStorm
		if class == nil {
			return r.Name != "<init>" && mayDeclare(supertype, r.Name)
		}
		return class.Declares(r.Name, r.Descriptor) && (r.Name != "<init>" || supertype == r.Class)
	})
	return ofStorm && !mayExist
}

// mayDeclare judges a class that was not read, which is mostly one of the JDK's.
func mayDeclare(class, member string) bool {
	switch class {
	case "java.lang.Object":
		return slices.Contains(strings.Fields("clone equals finalize getClass hashCode notify notifyAll toString wait"), member)
	case "java.lang.Iterable":
		return slices.Contains(strings.Fields("forEach iterator spliterator"), member)
	case "java.io.Serializable", "java.lang.Cloneable":
		return false
	}
	return true
}

// eachSupertype visits a class and its supertypes until visit returns true, and reports whether it did. A class that was not read is nil.
func (c *check) eachSupertype(name string, visit func(name string, class *classfile.Class) bool) bool {
	visited := map[string]bool{"": true}
	for open := []string{name}; len(open) > 0; open = open[1:] {
		c.steps++
		if visited[open[0]] {
			continue
		}
		visited[open[0]] = true
		class := c.path.read(open[0])
		if c.steps > maxSteps || visit(open[0], class) {
			return true
		}
		if class != nil {
			open = append(append(open, class.Super), class.Interfaces...)
		}
	}
	return false
}

// describe writes a reference as Java does, with the simple names of its types.
func describe(r classfile.Reference) string {
	if r.Name == "" {
		return fmt.Sprintf("%.300s", r.Class)
	}
	parameters, result, isMethod := strings.Cut(strings.TrimPrefix(r.Descriptor, "("), ")")
	switch {
	case !isMethod:
		return fmt.Sprintf("%.300s.%.100s", r.Class, r.Name)
	case r.Name == "<init>":
		return fmt.Sprintf("new %.300s(%s)", r.Class, typeNames(parameters))
	}
	return fmt.Sprintf("%s %.300s.%.100s(%s)", typeNames(result), r.Class, r.Name, typeNames(parameters))
}

func typeNames(descriptors string) string {
	primitives := map[byte]string{'Z': "boolean", 'B': "byte", 'C': "char", 'S': "short", 'I': "int", 'J': "long", 'F': "float", 'D': "double", 'V': "void"}
	var names []string
	brackets := ""
	for rest := fmt.Sprintf("%.1000s", descriptors); rest != ""; {
		letter := rest[0]
		rest = rest[1:]
		if letter == '[' {
			brackets += "[]"
			continue
		}
		name := primitives[letter]
		if letter == 'L' {
			name, rest, _ = strings.Cut(rest, ";")
		}
		names = append(names, name[strings.LastIndexByte(name, '/')+1:]+brackets)
		brackets = ""
	}
	return strings.Join(names, ", ")
}

// Describe says what a release lacks, and what follows from that. It returns "" if nothing is missing.
func Describe(missing []Missing, release string) string {
	if len(missing) == 0 {
		return ""
	}
	var named []string
	for _, m := range missing[:min(len(missing), maxNamed)] {
		named = append(named, fmt.Sprintf("%s (in %.300s)", m.What, m.UsedBy))
	}
	if len(missing) > maxNamed {
		named = append(named, fmt.Sprintf("%d more", len(missing)-maxNamed))
	}
	outcome := "That code fails if it runs"
	if missing[0].Fatal {
		outcome = "Its classes cannot be loaded"
	}
	return fmt.Sprintf("the JAR uses what Storm %s lacks: %s. %s", release, strings.Join(named, ", "), outcome)
}

// Remedy is the advice that goes with Describe.
const Remedy = "Compile the JAR against this release and include its Storm modules, or run it on the release for which it was built."
