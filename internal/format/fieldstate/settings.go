// SPDX-License-Identifier: Apache-2.0

// This file reads gust.state.fields, and says where it works.

package fieldstate

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/gust-stream/gust/internal/format/stormversion"
)

// OldestJava is the release for which the Java library is compiled.
const OldestJava = 17

// AdvisedWaiting is the value that gust advises for gust.state.fields.max.waiting. It covers a commit interval of a fast spout.
const AdvisedWaiting = 100_000

// WorksOn reports whether the Java library can extend the workers of a Storm release. A worker that lacks a part of Storm names it.
func WorksOn(stormVersion string) bool {
	return !stormversion.Parse(stormVersion).Before(2, 2)
}

// auto lets the worker choose the fields, for a topology or for one component.
const auto = "auto"

// Settings is the value of gust.state.fields.
type Settings struct {
	// Auto is set if the fields of every bolt are chosen automatically.
	Auto bool
	// Components has the paths of each component that is named. An empty list keeps nothing, and nil stands for auto.
	Components map[string][]string
}

// Parse reads the value of gust.state.fields, which may be nil. Its error continues a sentence that begins with the key.
func Parse(value any) (Settings, error) {
	byComponent, isMap := value.(map[string]any)
	if !isMap && value != nil && value != auto {
		return Settings{}, fmt.Errorf(`is %.200q; it must be auto, or a map from bolts to their fields, such as {"count": ["counts"]}`, fmt.Sprint(value))
	}
	s := Settings{Auto: value == auto, Components: map[string][]string{}}
	for _, component := range slices.Sorted(maps.Keys(byComponent)) {
		if byComponent[component] == auto {
			s.Components[component] = nil
			continue
		}
		list, isList := byComponent[component].([]any)
		if !isList {
			list = []any{byComponent[component]}
		}
		paths := []string{}
		for _, element := range list {
			path, _ := element.(string)
			if slices.ContainsFunc(strings.Split(path, "."), notAnIdentifier) {
				return Settings{}, fmt.Errorf(`has %.200q for the bolt %q; give it a list of fields, such as ["counts", "service.totals"], or auto`,
					fmt.Sprint(element), component)
			}
			paths = append(paths, path)
		}
		s.Components[component] = paths
	}
	return s, nil
}

func notAnIdentifier(name string) bool {
	return name == "" || strings.ContainsFunc(name, func(r rune) bool { return !unicode.In(r, unicode.L, unicode.M, unicode.N, unicode.Sc, unicode.Pc) })
}

// Covers reports whether fields of a component may be kept.
func (s Settings) Covers(component string) bool {
	paths, named := s.Components[component]
	return s.Auto || named && (paths == nil || len(paths) > 0)
}

// HasTridentState reports whether a serialized bolt has a state that gust.state.trident would keep.
func HasTridentState(bolt []byte) bool {
	return bytes.Contains(bolt, []byte("org.apache.storm.trident.testing.MemoryMapState$Factory"))
}
