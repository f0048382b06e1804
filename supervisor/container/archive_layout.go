// SPDX-License-Identifier: Apache-2.0

package container

// This file derives from a worker's JVM options those with which its class-data archive must be made. A JVM that is given an archive for
// another layout of objects shares no classes at all, not even the JDK's.

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// largestCompressedHeapMB is the size above which a JVM gives up compressed references.
const largestCompressedHeapMB = 32<<10 - 32

// objectLayout returns the options that give a JVM the same layout of objects as the given ones do. It returns none for the usual layout.
func objectLayout(options []string) (layout []string) {
	last := func(pattern string) (match []string) {
		expression := regexp.MustCompile("^" + pattern + "$")
		for _, option := range options {
			if found := expression.FindStringSubmatch(option); found != nil {
				match = found
			}
		}
		return match
	}
	is := func(flag, sign string) bool { return slices.Contains(last(`-XX:([+-])`+flag), sign) }
	heap := last(`(?:-Xmx|-XX:MaxHeapSize=)(\d+)([kKmMgGtT]?)`)
	isLarge := heap != nil && megabytes(heap[1], heap[2]) > largestCompressedHeapMB
	if is("UseZGC", "+") { // It has no compressed references, and complains of an archive with objects.
		layout = append(layout, "-XX:-UseG1GC", "-XX:+UseZGC")
	} else if isLarge || is("UseCompressedOops", "-") {
		layout = append(layout, "-XX:-UseCompressedOops")
	}
	if is("UseCompressedClassPointers", "-") {
		layout = append(layout, "-XX:-UseCompressedClassPointers")
	}
	if is("UseCompactObjectHeaders", "+") {
		layout = append(layout, "-XX:+UnlockExperimentalVMOptions", "-XX:+UseCompactObjectHeaders")
	}
	return layout
}

// megabytes converts a size in the notation of -Xmx.
func megabytes(number, unit string) float64 {
	size, _ := strconv.ParseFloat(number, 64) // It has only digits.
	return size * map[string]float64{"": 1.0 / (1 << 20), "k": 1.0 / (1 << 10), "m": 1, "g": 1 << 10, "t": 1 << 20}[strings.ToLower(unit)]
}
