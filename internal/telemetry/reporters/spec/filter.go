// SPDX-License-Identifier: Apache-2.0

// This file translates Storm's RegexFilter, whose expression is written for Java.

package spec

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

const regexFilter = "org.apache.storm.metrics2.filters.RegexFilter"

// parseFilter returns nil if there is no filter. As in Storm, the expression must match the whole name.
func parseFilter(value any) (*regexp.Regexp, error) {
	filter, ok := value.(map[string]any)
	switch {
	case !ok && value != nil:
		return nil, errors.New("filter must be a map")
	case filter["class"] == nil:
		return nil, nil
	case filter["class"] != regexFilter:
		return nil, fmt.Errorf("gust does not have the filter %.200q", fmt.Sprint(filter["class"]))
	}
	expression, ok := filter["expression"].(string)
	if !ok {
		return nil, errors.New("the RegexFilter needs a string as its expression")
	}
	// It is compiled alone first, because an unbalanced expression such as "a)|(b" would be valid inside the group.
	whole, err := regexp.Compile(expression)
	if err == nil {
		err = sameInJava(expression)
	}
	if err == nil {
		whole, err = regexp.Compile(`\A(?:` + expression + `)\z`)
	}
	if err != nil {
		return nil, fmt.Errorf("gust cannot evaluate the filter's expression: %.200s", err.Error())
	}
	return whole, nil
}

// sameInJava refuses the constructs that Go accepts but understands differently from Java. Those that only Java has, such as
// look-ahead, do not compile in the first place.
func sameInJava(expression string) error {
	inClass := false
	for rest := expression; len(rest) > 1; {
		step, differs := 1, false
		switch {
		case strings.HasPrefix(rest, `\Q`):
			quoted, _, _ := strings.Cut(rest, `\E`)
			step = len(quoted)
		case rest[0] == '\\': // back-references, octal codes and vertical white space
			step, differs = 2, rest[1] == 'v' || '0' <= rest[1] && rest[1] <= '9'
		case inClass: // unions and intersections of classes
			differs, inClass = rest[0] == '[' || strings.HasPrefix(rest, "&&"), rest[0] != ']'
		case rest[0] == '[': // a "]" at the start of a class is a literal
			inClass, step = true, len(rest)-len(strings.TrimPrefix(strings.TrimPrefix(rest[1:], "^"), "]"))
		case strings.HasPrefix(rest, "(?"): // the flag U selects Unicode classes in Java, and lazy repetition in Go
			differs = strings.HasPrefix(strings.TrimLeft(rest[2:], "ims-"), "U")
		}
		if differs {
			return fmt.Errorf("%.10q has another meaning in Java", rest)
		}
		rest = rest[step:]
	}
	return nil
}
