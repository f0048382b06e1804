// SPDX-License-Identifier: Apache-2.0

// This file finds the line and the cause of a syntax error.

package yamlfile

import (
	"fmt"
	"regexp"
	"sort"
	"strings"
	"unicode"
)

var (
	// parserPrefix matches what the parser puts before its description of an error.
	parserPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)
	// noSpace matches the start of "key:value", which YAML reads as one word.
	noSpace = regexp.MustCompile(`^\s*[A-Za-z][\w.-]*:[^\s/:]`)
)

// locate describes the error that parsing text gave. The parser names no line for some errors, and for others the line on which
// the enclosing map began. The line at fault is the last one of the shortest part of the text that fails in the same way.
func locate(text string, err error) *LineError {
	lines := strings.SplitAfter(text, "\n")
	at := sort.Search(len(lines)-1, func(i int) bool {
		_, partErr := parse(strings.Join(lines[:i+1], ""))
		return partErr != nil && partErr.Error() == err.Error()
	})
	problem := parserPrefix.ReplaceAllString(err.Error(), "")
	// A missing space turns a line into a word, which is an error only once the next key follows.
	for _, i := range []int{previous(lines, at), at} {
		if i >= 0 && noSpace.MatchString(lines[i]) && (strings.Contains(problem, "mapping values") || strings.Contains(problem, "expected ':'")) {
			if strings.Contains(lines[i], ":\u00a0") {
				return &LineError{i + 1, "the colon is followed by a non-breaking space (U+00A0); use an ordinary one"}
			}
			return &LineError{i + 1, "a space is missing after the colon"}
		}
	}
	return &LineError{at + 1, cause(lines, at, problem)}
}

// previous returns the index of the last line before at that has content, or -1.
func previous(lines []string, at int) int {
	for at--; at >= 0; at-- {
		if line := strings.TrimSpace(lines[at]); line != "" && line[0] != '#' {
			break
		}
	}
	return at
}

func indentation(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " \t"))] }

// cause explains the parser's problem with lines[at] in a writer's terms, where it can.
func cause(lines []string, at int, problem string) string {
	line, before := lines[at], previous(lines, at)
	control := strings.IndexFunc(line, func(r rune) bool { return unicode.IsControl(r) && r != '\t' && r != '\n' })
	switch {
	case control >= 0:
		return fmt.Sprintf("the control character %U is not allowed", []rune(line[control:])[0])
	case strings.Contains(indentation(line), "\t"):
		return "the indentation has a tab; YAML allows only spaces"
	case strings.HasPrefix(line, "```"):
		return "``` marks a code block in Markdown and is not YAML; remove the line"
	case strings.Contains(problem, "cannot start any token"):
		return "a value that begins with @, % or ` needs quotation marks (" + problem + ")"
	case strings.Contains(problem, "end of stream"):
		return "a quotation mark is not closed"
	case strings.Contains(problem, "expected ','"):
		return "a comma or a closing bracket is missing (" + problem + ")"
	case before >= 0 && indentation(line) != indentation(lines[before]) &&
		(strings.Contains(problem, "did not find expected") || strings.Contains(problem, "mapping values")):
		return fmt.Sprintf("check the indentation: this line has %d leading spaces and line %d has %d (%s)",
			len(indentation(line)), before+1, len(indentation(lines[before])), problem)
	}
	return problem
}
