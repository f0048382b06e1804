// SPDX-License-Identifier: Apache-2.0

// ExplainKey: what gust does with one key of a conf, by the same tables that the daemons use at their start.

package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Effect is what gust does with the value of a key.
type Effect uint8

// The effects.
const (
	EffectHonoured   Effect = iota // gust obeys the value, or hands it to Storm's own code in workers and clients
	EffectForeign                  // the key is neither Storm's nor gust's; topologies and plug-ins can read it
	EffectMisspelt                 // the key is unknown, but looks like one of Storm's or gust's
	EffectNone                     // the value has no effect
	EffectLimited                  // the daemon starts with a warning
	EffectUnenforced               // a protection that gust.unenforced.keys lists
	EffectProtection               // a protection that gust lacks; the daemon does not start
	EffectRefused                  // the daemon does not start
	EffectInvalid                  // Storm's or gust's own check refuses the value
)

// Explanation says what gust does with the value of a key, and why. Its text holds no secret.
type Explanation struct {
	Effect Effect
	Reason string
	// Supported lists the values that gust would accept in place of a refused one, if it has such a list.
	Supported []string
}

// KnownKey reports whether Storm or gust defines a key.
func KnownKey(key string) bool {
	_, known := lookup(key)
	return known || key == StormHome
}

// ExplainKey says what the given daemons do with one key of a conf from [Load]. Where they differ, it reports the worst case.
func ExplainKey(conf Conf, key string, daemons Daemon) Explanation {
	if !KnownKey(key) {
		if warnings := UnknownKeys(Conf{key: conf[key]}); len(warnings) > 0 {
			return Explanation{Effect: EffectMisspelt, Reason: warnings[0]}
		}
		return Explanation{Effect: EffectForeign}
	}
	invalid := validateAll(conf, func(s *keySpec) bool { return s.key == key && checkedAtStart(conf, s) })
	if fault, ok := errors.AsType[*FaultError](invalid); ok {
		return Explanation{Effect: EffectInvalid, Reason: fault.Text}
	}
	var worst Explanation
	for _, r := range rules {
		if r.by&daemons == 0 || r.keyIn(conf) != key {
			continue
		}
		if e := r.explain(key, conf); e.Effect > worst.Effect {
			worst = e
		}
	}
	if worst.Effect != EffectHonoured || nothing(conf[key]) || IsBuiltinDefault(key, conf[key]) {
		return worst
	}
	if slices.Contains(daemonChildopts(), key) {
		return explainChildopts(conf, key)
	}
	for _, group := range idleGroups {
		if slices.Contains(group.keys, key) {
			return Explanation{Effect: EffectNone, Reason: group.reason}
		}
	}
	return worst
}

func (r rule) explain(key string, conf Conf) Explanation {
	what, applies := r.match(key, conf)
	refusal := Explanation{Effect: EffectRefused, Reason: fmt.Sprintf("%s is not supported: %s", strings.TrimSpace(what), r.reason), Supported: slices.Clone(r.except)}
	switch {
	case !applies, r.action == actionEnforce && !Unenforced(conf, key):
		return Explanation{}
	case r.action == actionWarn:
		return Explanation{Effect: EffectLimited, Reason: r.reason}
	case r.action == actionRefuse:
	case Unenforced(conf, key):
		return Explanation{Effect: EffectUnenforced, Reason: r.reason}
	default:
		refusal.Effect = EffectProtection
	}
	return refusal
}
