// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file finds the mistakes in a dataflow.

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

const nameRule = "a name has 1 to 64 ASCII letters, digits, hyphens and underscores, and begins with a letter or a digit"

// validName reports whether name can name a topology, a component, a file and a Kafka transaction.
func validName(name string) bool {
	for i, c := range name {
		alphanumeric := c < unicode.MaxASCII && (unicode.IsLetter(c) || unicode.IsDigit(c))
		if !alphanumeric && (i == 0 || c != '-' && c != '_') {
			return false
		}
	}
	return name != "" && len(name) <= 64
}

// check returns all mistakes: those in the settings, and then those of each operator in the order in which they were added.
func (df *Dataflow) check() []error {
	mistakes := df.checkSettings()
	taken := map[string]bool{}
	for _, n := range df.nodes {
		own := n.check()
		if n.named && taken[n.name] {
			own = append(own, errors.New("another operator has the same name"))
		}
		taken[n.name] = taken[n.name] || n.named
		for _, err := range own {
			mistakes = append(mistakes, fmt.Errorf("operator %q: %w", n.name, err))
		}
	}
	return mistakes
}

// checkForCluster returns the reasons why a valid dataflow can run only locally.
func (df *Dataflow) checkForCluster() error {
	var reasons []error
	for _, n := range df.nodes {
		if n.localOnly != "" {
			reasons = append(reasons, fmt.Errorf("operator %q: %s", n.name, n.localOnly))
		}
	}
	if reasons == nil {
		return nil
	}
	return fmt.Errorf("dataflow %q cannot run on a cluster:\n%w", df.name, errors.Join(reasons...))
}

func (df *Dataflow) checkSettings() []error {
	var mistakes []error
	need := func(ok bool, format string, args ...any) {
		if !ok {
			mistakes = append(mistakes, fmt.Errorf(format, args...))
		}
	}
	need(validName(df.name), "its name is not valid: %s", nameRule)
	need(len(df.nodes) > 0, "it has no source; add one with From")
	need(df.CheckpointInterval >= time.Millisecond, "CheckpointInterval is %v, but must be at least 1ms", df.CheckpointInterval)
	need(df.CheckpointTimeout >= time.Millisecond, "CheckpointTimeout is %v, but must be at least 1ms", df.CheckpointTimeout)
	need(df.KeyGroups >= 1 && df.KeyGroups <= maxTasks, "KeyGroups is %d, but must be from 1 to %d", df.KeyGroups, maxTasks)
	need(df.Workers >= 1, "Workers is %d, but must be at least 1", df.Workers)
	need(df.Replicas == 1 || df.Replicas == 2, "Replicas is %d, but must be 1 or 2", df.Replicas)
	need(df.Memory >= 0, "Memory is %d, but must not be negative", df.Memory)
	for _, name := range df.Removed {
		need(validStateName(name), "Removed has the invalid name %q: %s", name, nameRule)
	}
	return mistakes
}

func (n *node) check() []error {
	mistakes := slices.Clone(n.mistakes)
	switch {
	case n.stage != nil && !validName(n.name):
		mistakes = append(mistakes, errors.New("its name is not valid: "+nameRule))
	case n.stage != nil && slices.Contains(n.df.Removed, n.name):
		mistakes = append(mistakes, errors.New("it is listed in Removed, but still exists; to let it start without state, give it a new name"))
	case n.name == "" || strings.ContainsFunc(n.name, unicode.IsControl):
		mistakes = append(mistakes, errors.New("its name is empty or has a control character"))
	}
	for _, out := range n.outlets {
		if len(out.readers) == 0 && !out.discarded {
			mistakes = append(mistakes, fmt.Errorf("its %s leads nowhere; pass the stream to To, to another operator or to Discard", out.label))
		}
	}
	if n.df.Replicas == 2 {
		for _, reason := range n.nondeterministic {
			mistakes = append(mistakes, fmt.Errorf("it cannot run with two replicas, which must produce the same results: %s", reason))
		}
	}
	return mistakes
}
