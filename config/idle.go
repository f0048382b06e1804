// SPDX-License-Identifier: Apache-2.0

// Warnings about keys that are set and have no effect in gust.

package config

import (
	"reflect"
	"slices"
	"strings"
)

// idleWarning begins the warning about keys without effect.
const idleWarning = "set, and without effect in gust: "

// idleGroup is an entry of without_effect in support.yaml.
type idleGroup struct {
	reason string // "" if there is nothing to add
	keys   []string
}

// warnIdle names the keys without effect that differ from both the built-in default and the one in defaults, which may be of
// another release. Keys that have the same reason share a warning.
func warnIdle(set, defaults Conf) []string {
	var warnings []string
	for _, group := range idleGroups {
		var names []string
		for _, key := range group.keys {
			if value := set[key]; !nothing(value) && !same(value, defaults[key]) && !IsBuiltinDefault(key, value) {
				names = append(names, key)
			}
		}
		if len(names) == 0 {
			continue
		}
		warning := idleWarning + strings.Join(names, ", ")
		if group.reason != "" {
			warning += " (" + group.reason + ")"
		}
		warnings = append(warnings, warning)
	}
	return warnings
}

// IsBuiltinDefault reports whether a value is the key's default in Storm 2 or in Storm 3.
func IsBuiltinDefault(key string, value any) bool {
	spec, known := lookup(key)
	return known && slices.ContainsFunc([]string{spec.def, spec.storm2Def}, func(text string) bool {
		def, err := parseJSONValue([]byte(text))
		return err == nil && same(def, value)
	})
}

// same compares two values, and numbers by their value, so that 128 equals 128.0.
func same(a, b any) bool {
	x, aIsNumber := toFloat(a)
	y, bIsNumber := toFloat(b)
	return aIsNumber && bIsNumber && x == y || reflect.DeepEqual(a, b)
}

// nothing is what stands for a setting that is switched off or left out.
func nothing(value any) bool {
	switch v := value.(type) {
	case nil:
		return true
	case bool:
		return !v
	case string:
		return v == ""
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return false
}
