// SPDX-License-Identifier: Apache-2.0

// This file restricts Checkstyle's rule against mixed conditions to the changed lines of Java files.

package main

import (
	"fmt"
	"html"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
)

const suppressionsHeader = `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE suppressions PUBLIC "-//Checkstyle//DTD SuppressionFilter Configuration 1.2//EN" "https://checkstyle.org/dtds/suppressions_1_2.dtd">
<suppressions>
`

// suppressions returns a file for Checkstyle that exempts all but the changed lines from the rule MixedCondition of java/checkstyle.xml.
func suppressions(changed map[string]map[int]bool) string {
	var text strings.Builder
	text.WriteString(suppressionsHeader)
	var otherFiles strings.Builder
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		// Checkstyle matches absolute paths.
		file := html.EscapeString("/" + regexp.QuoteMeta(name) + "$")
		fmt.Fprintf(&otherFiles, "(?!.*%s)", file)
		fmt.Fprintf(&text, `  <suppress id="MixedCondition" files="%s" lines="%s"/>`+"\n", file, otherLines(changed[name]))
	}
	fmt.Fprintf(&text, `  <suppress id="MixedCondition" files="^%s"/>`+"\n</suppressions>\n", otherFiles.String())
	return text.String()
}

// otherLines returns the ranges of the lines that are not in a set, such as "1-4,6-2147483647".
func otherLines(lines map[int]bool) string {
	var ranges []string
	next := 1
	for _, line := range slices.Sorted(maps.Keys(lines)) {
		if line > next {
			ranges = append(ranges, fmt.Sprintf("%d-%d", next, line-1))
		}
		next = line + 1
	}
	return strings.Join(append(ranges, fmt.Sprintf("%d-%d", next, math.MaxInt32)), ",")
}
