// SPDX-License-Identifier: Apache-2.0

// This file finds the settings of a serialized bolt, and compares them.

package basis

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/topology/engine/javaobject"
)

const (
	// KeyPrefix begins the name of a setting that is a key of the conf. Java's class Continuity has the same.
	KeyPrefix = "conf:"
	// maxSettings bounds the settings of a bolt's fields, and separately those of its conf.
	maxSettings = 128
	// maxDepth bounds the nesting of the objects that are looked at.
	maxDepth = 16
	// unset stands for a key that a conf lacks.
	unset = "unset"
	// digestPrefix begins no plain word.
	digestPrefix = "@"
)

var (
	// plain matches the values that are short enough to show, and need no quotes in a shell.
	plain = regexp.MustCompile(`^[\w.+-]{1,40}$`)
	// numbered matches the end of the name of an anonymous class, which changes when another is added.
	numbered = regexp.MustCompile(`\$\d+$`)
)

// Short returns a text itself if it is a plain word, and otherwise its digest.
func Short(text string) string {
	if plain.MatchString(text) {
		return text
	}
	return digest(text)
}

// digest is short enough to reveal little of a secret that is part of a value.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return digestPrefix + hex.EncodeToString(sum[:4])
}

// IsDigest reports whether the short form of a value hides that value.
func IsDigest(short string) bool { return strings.HasPrefix(short, digestPrefix) }

// settingsOf leaves out the fields of a bolt that cannot be read, and all secrets.
func settingsOf(serialized []byte, conf config.Conf) map[string]string {
	w := walk{settings: map[string]string{}, visited: map[*javaobject.Object]bool{}}
	if bolt, _, err := javaobject.Read(serialized); err == nil {
		w.fields(nil, unwrapped(bolt))
	}
	keys := slices.DeleteFunc(conf.Keys(), func(key string) bool {
		return config.KnownKey(key) || config.IsSecret(key) || strings.ContainsFunc(key, unicode.IsSpace)
	})
	for _, key := range keys[:min(len(keys), maxSettings)] {
		text, _ := json.Marshal(conf[key]) // It has come from JSON.
		w.settings[KeyPrefix+key] = Short(string(text))
	}
	return w.settings
}

// unwrapped returns the user's bolt within Storm's executors.
func unwrapped(bolt *javaobject.Object) *javaobject.Object {
	for range maxDepth {
		value, _ := bolt.Value(bolt.Class.Name, "bolt")
		inner, isObject := value.(*javaobject.Object)
		if !isObject || !fieldstate.IsExecutor(bolt.Class.Name) {
			break
		}
		bolt = inner
	}
	return bolt
}

// walk collects the settings of an object and of the application's objects within it.
type walk struct {
	settings map[string]string
	visited  map[*javaobject.Object]bool
}

func (w walk) fields(path []string, o *javaobject.Object) {
	if w.visited[o] || len(path) >= maxDepth {
		return
	}
	w.visited[o] = true
	var helpers []func()
	for _, part := range o.Parts {
		for _, field := range part.Class.Fields {
			if isOfJDK(part.Class) || config.IsSecret(field.Name) || len(w.settings) >= maxSettings {
				continue
			}
			own := slices.Concat(path, []string{field.Name})
			value := part.Values[field.Name]
			if helper, isObject := value.(*javaobject.Object); isObject && !isOfJDK(helper.Class) {
				w.settings[strings.Join(own, ".")] = digest(className(helper))
				helpers = append(helpers, func() { w.fields(own, helper) })
				continue
			}
			w.settings[strings.Join(own, ".")] = (&content{}).of(value, 0)
		}
	}
	for _, visit := range helpers { // They come last, so that a large one cannot displace the object's own settings.
		visit()
	}
}

func isOfJDK(class *javaobject.Class) bool { return strings.HasPrefix(class.Name, "java.") }

func className(o *javaobject.Object) string { return numbered.ReplaceAllString(o.Class.Name, "") }

// content describes a value with all that it holds.
type content struct {
	// known has the descriptions of the arrays and objects so far, and "" for those in progress.
	known map[any]string
}

// of returns a number, a flag or a constant as it is, and a digest of anything else.
func (c *content) of(value any, depth int) string {
	switch v := value.(type) {
	case nil:
		return "null"
	case string:
		return digest(v)
	case *javaobject.Enum:
		return Short(v.Name)
	case *javaobject.Class:
		return digest(v.Name)
	case *javaobject.Array:
		return c.once(v, depth, func() string { return digest(strings.Join(c.all(v.Values, depth), " ")) })
	case *javaobject.Object:
		return c.once(v, depth, func() string { return c.ofObject(v, depth) })
	}
	return Short(fmt.Sprint(value))
}

func (c *content) once(value any, depth int, describe func() string) string {
	if text, seen := c.known[value]; seen || depth >= maxDepth {
		return text
	}
	if c.known == nil {
		c.known = map[any]string{}
	}
	c.known[value] = ""
	c.known[value] = describe()
	return c.known[value]
}

func (c *content) all(values []any, depth int) (texts []string) {
	for _, value := range values {
		texts = append(texts, c.of(value, depth+1))
	}
	return texts
}

func (c *content) ofObject(o *javaobject.Object, depth int) string {
	texts := c.all(meaningOf(o), depth)
	switch name := o.Class.Name; {
	case len(texts) == 1 && isOfJDK(o.Class):
		return texts[0]
	case strings.HasPrefix(name, "java.util.") && strings.Contains(name, "Hash"), name == "java.util.CollSer" && !isList(o):
		slices.Sort(texts) // Their order may differ in each run.
	}
	return digest(strings.Join(texts, " "))
}

// isList reports whether the serial form of an unmodifiable collection is that of a list. Sets have the tag 2, and maps 3.
func isList(o *javaobject.Object) bool {
	tag, _ := o.Value(o.Class.Name, "tag")
	return tag != int32(2) && tag != int32(3)
}

// meaningOf returns those parts of an object that a user has chosen. Of the JDK's classes, it leaves out capacities, seeds and readings of the
// clock, which a date format has.
func meaningOf(o *javaobject.Object) (values []any) {
	for _, part := range o.Parts {
		name := part.Class.Name
		isCollection := strings.HasPrefix(name, "java.util.") && !strings.Contains(name, "Random")
		for _, field := range part.Class.Fields {
			_, isArray := part.Values[field.Name].(*javaobject.Array)
			_, isObject := part.Values[field.Name].(*javaobject.Object)
			isNamed := slices.Contains([]string{"value", "pattern", "capturedArgs", "scale", "intVal", "signum", "magnitude"}, field.Name)
			isReference := isArray || isObject
			holdsElements := isCollection && isReference
			if !isOfJDK(part.Class) || isNamed || holdsElements {
				values = append(values, part.Values[field.Name])
			}
		}
		for _, written := range part.Written {
			if block, isBlock := written.([]byte); isBlock && name == "java.time.Ser" {
				values = append(values, string(block))
			} else if !isBlock {
				values = append(values, written)
			}
		}
	}
	return values
}

// Change is a setting that has another value.
type Change struct{ Setting, From, To string }

// ChangedSettings returns the changes from b to next, sorted by setting. A field that only one of them has is no change, but a key is.
func (b Basis) ChangedSettings(next Basis) (changes []Change) {
	both := map[string]string{}
	maps.Copy(both, b.Settings)
	maps.Copy(both, next.Settings)
	for _, setting := range slices.Sorted(maps.Keys(both)) {
		from, had := b.valueOf(setting)
		to, has := next.valueOf(setting)
		if had && has && from != to {
			changes = append(changes, Change{setting, from, to})
		}
	}
	return changes
}

func (b Basis) valueOf(setting string) (value string, known bool) {
	value, known = b.Settings[setting]
	if known || b.Fields == nil || !strings.HasPrefix(setting, KeyPrefix) {
		return value, known
	}
	keys := 0
	for name := range b.Settings {
		if strings.HasPrefix(name, KeyPrefix) {
			keys++
		}
	}
	return unset, keys < maxSettings
}
