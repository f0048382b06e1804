// SPDX-License-Identifier: Apache-2.0

// This file finds the settings of an entry that have no effect. They are not faults, because a fault would stop the reporter or keep
// components on Java.

package spec

import (
	"fmt"
	"slices"
	"strings"
)

// maxListed is how many names one warning lists.
const maxListed = 10

func (e *entry) warn(format string, args ...any) {
	e.warnings = append(e.warnings, fmt.Sprintf(format, args...))
}

// flag reads a boolean. Storm's reporters throw an exception for a quoted one.
func (e *entry) flag(key string) bool {
	on, ok := e.value(key).(bool)
	if !ok && e.values[key] != nil {
		e.warn("%s must be true or false without quotes, so it counts as false", key)
	}
	return on
}

// udp reads a transport. As in Storm, anything but UDP means TCP.
func (e *entry) udp(key string) bool {
	name := e.text(key)
	udp := strings.EqualFold(name, "udp")
	if !udp && name != "" && !strings.EqualFold(name, "tcp") {
		e.warn("%s is %.40q, which is neither tcp nor udp, so tcp is used", key, name)
	}
	return udp
}

func (e *entry) checkDaemons(names []string) {
	known := []string{"nimbus", "supervisor", "drpc", "ui", "logviewer", "worker"}
	unknown := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(known, strings.ToLower(name)) })
	if len(unknown) > 0 {
		e.warn("daemons lists %.40q, but only these have metrics: %s", unknown[:min(len(unknown), maxListed)], strings.Join(known, ", "))
	}
}

// checkUnread must be called after all settings have been read.
func (e *entry) checkUnread() {
	var unread []string
	for key, value := range e.values {
		if !e.read[key] && value != nil {
			unread = append(unread, key)
		}
	}
	if slices.Sort(unread); len(unread) > 0 {
		e.warn("this reporter does not have the settings %.40q", unread[:min(len(unread), maxListed)])
	}
}
