// SPDX-License-Identifier: Apache-2.0

// This file compares the settings of two serialized instances of a bolt.

package fieldfit

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/topology/engine/javaobject"
)

const (
	// maxSettingDepth bounds the number of fields in the path of a setting.
	maxSettingDepth = 16
	// maxSettings bounds the number of differences, and maxSettingBytes the part of a value that is compared.
	maxSettings     = 100
	maxSettingBytes = 4096
)

// Settings has the sorted paths of the values that differ between two instances of a bolt.
type Settings struct {
	// Overwritten are inside a kept object, so a restore brings the old values back.
	Overwritten []string
	// Applied take effect beside the kept fields, which were filled under the old values.
	Applied []string
}

// ChangedSettings compares the fields that two serialized bolts both have. kept has the paths of the kept fields, whose own initial
// values are not settings. The result is empty if either bolt cannot be read.
func ChangedSettings(old, next []byte, kept []string) (changed Settings) {
	before, _, oldErr := javaobject.Read(old)
	after, _, nextErr := javaobject.Read(next)
	if oldErr != nil || nextErr != nil {
		return changed
	}
	d := difference{visited: map[*javaobject.Object]bool{}}
	d.compareFields(nil, unwrapped(before), unwrapped(after))
	slices.Sort(d.paths)
	for _, path := range slices.Compact(d.paths) {
		contains := func(field string) bool { return strings.HasPrefix(path, field+".") }
		switch {
		case slices.ContainsFunc(kept, contains):
			changed.Overwritten = append(changed.Overwritten, path)
		case !slices.Contains(kept, path):
			changed.Applied = append(changed.Applied, path)
		}
	}
	return changed
}

// unwrapped returns the user's bolt within Storm's executors.
func unwrapped(bolt *javaobject.Object) *javaobject.Object {
	for range maxSettingDepth {
		value, _ := bolt.Value(bolt.Class.Name, "bolt")
		inner, isObject := value.(*javaobject.Object)
		if !isObject || !fieldstate.IsExecutor(bolt.Class.Name) {
			break
		}
		bolt = inner
	}
	return bolt
}

// difference collects the paths of the values that differ.
type difference struct {
	visited map[*javaobject.Object]bool
	paths   []string
}

func (d *difference) compareFields(path []string, before, after *javaobject.Object) {
	if d.visited[before] || len(path) >= maxSettingDepth {
		return
	}
	d.visited[before] = true
	for _, part := range before.Parts {
		if isOfJDK(part.Class) {
			continue // Its fields are not settings, and may differ in each run, as the seed of a Random does.
		}
		for _, field := range part.Class.Fields {
			if value, exists := after.Value(part.Class.Name, field.Name); exists {
				d.compare(slices.Concat(path, []string{field.Name}), part.Values[field.Name], value)
			}
		}
	}
}

func (d *difference) compare(path []string, before, after any) {
	if len(d.paths) >= maxSettings {
		return
	}
	if settingOf(before) != settingOf(after) {
		d.paths = append(d.paths, strings.Join(path, "."))
		return
	}
	oldObject, wasObject := before.(*javaobject.Object)
	newObject, isObject := after.(*javaobject.Object)
	if wasObject && isObject {
		d.compareFields(path, oldObject, newObject)
	}
}

func isOfJDK(class *javaobject.Class) bool { return strings.HasPrefix(class.Name, "java.") }

// settingOf returns a text for a primitive, a string, a constant, a boxed number, a date or a duration, and for the length of an array.
// It returns "" for any other value.
func settingOf(value any) string {
	switch v := value.(type) {
	case nil, *javaobject.Class:
		return ""
	case string:
		return v[:min(len(v), maxSettingBytes)]
	case *javaobject.Enum:
		return settingOf(v.Name)
	case *javaobject.Array:
		return strconv.Itoa(len(v.Values))
	case *javaobject.Object:
		return settingOfObject(v)
	}
	return fmt.Sprint(value)
}

func settingOfObject(o *javaobject.Object) string {
	boxed, _ := o.Value(o.Class.Name, "value")
	_, isNested := boxed.(*javaobject.Object)
	if strings.HasPrefix(o.Class.Name, "java.lang.") && !isNested {
		return settingOf(boxed)
	}
	part := o.Part("java.time.Ser")
	if part == nil || len(part.Written) == 0 {
		return ""
	}
	block, _ := part.Written[0].([]byte)
	return string(block[:min(len(block), maxSettingBytes)])
}
