// SPDX-License-Identifier: Apache-2.0

// This file maps the class names in storm.scheduler to the schedulers that this package implements.

package scheduler

import (
	"fmt"
	"slices"
	"strings"
)

// Kind is a scheduling strategy.
type Kind int

const (
	// Default frees the slots that hold too few or too many executors, and then spreads the unplaced executors over free slots.
	Default Kind = iota
	// Even only spreads unplaced executors over free slots. It never frees a slot in order to even out the workers.
	Even
	// ResourceAware fills workers and supervisors up to their resources, and evicts less important topologies.
	ResourceAware
)

// classes returns the class names that users write as storm.scheduler, indexed by Kind.
func classes() []string {
	return []string{
		Default:       "org.apache.storm.scheduler.DefaultScheduler",
		Even:          "org.apache.storm.scheduler.EvenScheduler",
		ResourceAware: "org.apache.storm.scheduler.resource.ResourceAwareScheduler",
	}
}

// ParseKind parses the value of storm.scheduler, which is a Java class name. An empty name means the default scheduler. For an unknown
// name, the error lists the supported names.
func ParseKind(name string) (Kind, error) {
	if name == "" {
		return Default, nil
	}
	if k := slices.Index(classes(), strings.Replace(name, "backtype.storm.", "org.apache.storm.", 1)); k >= 0 {
		return Kind(k), nil
	}
	return Default, fmt.Errorf("storm.scheduler: %q is not supported; known are %s", name, strings.Join(classes(), ", "))
}

// String returns the name of the Storm class that the kind implements.
func (k Kind) String() string {
	if k < 0 || int(k) >= len(classes()) {
		return fmt.Sprintf("Kind(%d)", int(k))
	}
	return classes()[k]
}
