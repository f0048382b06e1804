// SPDX-License-Identifier: Apache-2.0

// support.yaml: what gust does with each of Storm's keys.

package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// effect is the class of a key; zero means that it has none.
type effect int

const (
	honoured effect = iota + 1
	workersOnly
	withoutEffect
	refused
)

// support is the content of support.yaml, which explains the fields.
type support struct {
	Rules         []rule      `yaml:"rules"`
	Honoured      []string    `yaml:"honoured"`
	Implied       []string    `yaml:"implied"`
	Workers       []string    `yaml:"workers"`
	WithoutEffect []idleGroup `yaml:"without_effect"`
}

type idleGroup struct {
	Reason string   `yaml:"reason"`
	Keys   []string `yaml:"keys"`
}

type rule struct {
	Key        string            `yaml:"key"`
	By         []string          `yaml:"by"`
	Action     string            `yaml:"action"`
	Except     []string          `yaml:"except"`
	Fallback   string            `yaml:"fallback"`
	Containing []string          `yaml:"containing"`
	With       map[string]string `yaml:"with"`
	Reason     string            `yaml:"reason"`
}

// classify gives each of Storm's keys its class. It reports keys that have none or two, and keys that are said to be honoured
// although no code reads them.
func (s *support) classify(keys []key) error {
	byName := map[string]*key{}
	for i := range keys {
		if k := &keys[i]; k.Class != "gust" && !k.Again {
			byName[k.Key] = k
		}
	}
	var errs []error
	put := func(names []string, e effect, why string) {
		for _, name := range names {
			switch k := byName[name]; {
			case k == nil:
				errs = append(errs, fmt.Errorf("%s is not a key of Storm", name))
			case k.effect == 0:
				k.effect, k.why = e, why
			case e != refused: // a rule may refuse some values of a key that is in a list
				errs = append(errs, fmt.Errorf("%s is classified twice", name))
			}
		}
	}
	put(s.Honoured, honoured, "")
	put(s.Implied, honoured, "")
	put(s.Workers, workersOnly, "")
	for _, group := range s.WithoutEffect {
		if group.Reason == "" {
			errs = append(errs, fmt.Errorf("the keys %v have no effect, and need a reason", group.Keys))
		}
		put(group.Keys, withoutEffect, group.Reason)
	}
	for _, r := range s.Rules {
		if len(r.By) == 0 || r.Reason == "" || !slices.Contains([]string{"refuse", "protect", "warn", "enforce"}, r.Action) {
			errs = append(errs, fmt.Errorf("the rule for %s needs daemons, a reason, and the action refuse, protect, warn or enforce", r.Key))
		}
		if r.Action == "refuse" || r.Action == "protect" {
			put(strings.Fields(r.Key+" "+r.Fallback), refused, "")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		switch k := byName[name]; {
		case k.effect == 0:
			errs = append(errs, fmt.Errorf("%s is not classified", name))
		case len(k.readBy) == 0 && slices.Contains(s.Honoured, name):
			errs = append(errs, fmt.Errorf("%s is listed as honoured, but no code reads it", name))
		}
	}
	return errors.Join(errs...)
}

// source prints the tables that package config consults. A misspelt daemon or key becomes a constant that does not compile.
func (s *support) source(b *bytes.Buffer) {
	b.WriteString("// idleGroups are the keys that have no effect in gust.\nvar idleGroups = []idleGroup{\n")
	for _, group := range s.WithoutEffect {
		fmt.Fprintf(b, "{reason: %q, keys: []string{\n", group.Reason)
		for _, name := range group.Keys {
			fmt.Fprintf(b, "%s,\n", constName(name))
		}
		b.WriteString("}},\n")
	}
	b.WriteString("}\n\n// rules describe the values that gust does not support.\nvar rules = []rule{\n")
	for _, r := range s.Rules {
		var by []string
		for _, daemon := range r.By {
			by = append(by, "Daemon"+strings.NewReplacer("Ui", "UI", "Drpc", "DRPC").Replace(constName(daemon)))
		}
		fmt.Fprintf(b, "{key: %s, by: %s, action: action%s, reason: %q", constName(r.Key), strings.Join(by, "|"), constName(r.Action), r.Reason)
		if r.Fallback != "" {
			fmt.Fprintf(b, ", fallback: %s", constName(r.Fallback))
		}
		if r.Except != nil {
			fmt.Fprintf(b, ", except: %#v", r.Except)
		}
		if r.Containing != nil {
			fmt.Fprintf(b, ", containing: %#v", r.Containing)
		}
		if r.With != nil {
			b.WriteString(", with: []setting{")
			for _, name := range slices.Sorted(maps.Keys(r.With)) {
				fmt.Fprintf(b, "{%s, %q},", constName(name), r.With[name])
			}
			b.WriteString("}")
		}
		b.WriteString("},\n")
	}
	b.WriteString("}\n\n")
}

// ruleRows prints the rules as a table of the reference page.
func (s *support) ruleRows(b *bytes.Buffer) {
	b.WriteString("| key | values | daemons | action | why |\n| --- | --- | --- | --- | --- |\n")
	actions := map[string]string{"refuse": "refused", "protect": "refused unless listed", "warn": "warning", "enforce": "enforced unless listed"}
	for _, r := range s.Rules {
		name := "`" + r.Key + "`"
		if r.Fallback != "" {
			name += ", else `" + r.Fallback + "`"
		}
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s |\n", name, r.values(), strings.Join(r.By, ", "), actions[r.Action], r.Reason)
	}
}

// values says in words which values the rule applies to.
func (r rule) values() string {
	switch {
	case r.Except != nil && r.With != nil:
		return "`true`, unless `" + strings.Join(slices.Sorted(maps.Keys(r.With)), "` and `") + "` is `" + strings.Join(r.Except, "` or `") + "`"
	case r.Except != nil:
		return "all but `" + strings.Join(r.Except, "`, `") + "`"
	case r.Containing != nil:
		return "containing `" + strings.Join(r.Containing, "` or `") + "`"
	case r.With != nil:
		var others []string
		for _, name := range slices.Sorted(maps.Keys(r.With)) {
			others = append(others, "`"+name+": "+r.With[name]+"`")
		}
		return "any, together with " + strings.Join(others, " or ")
	}
	return "`true`"
}
