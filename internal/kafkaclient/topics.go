// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file selects topics by name or by a pattern.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Topics returns the names in a list, or else one element with its pattern, which stands between slashes.
func Topics(text string) []string {
	if text = strings.TrimSpace(text); strings.HasPrefix(text, "/") {
		return []string{text}
	}
	return List(text)
}

// IsPattern reports whether the result of [Topics] is a pattern.
func IsPattern(topics []string) bool { return len(topics) == 1 && strings.HasPrefix(topics[0], "/") }

// patternOf returns nil unless the result of [Topics] is a pattern. As in Java's consumer, it must match a whole name.
func patternOf(topics []string) (*regexp.Regexp, error) {
	if !IsPattern(topics) {
		return nil, nil
	}
	text, closed := strings.CutSuffix(topics[0][1:], "/")
	if !closed {
		return nil, fmt.Errorf("the pattern of topics %.300q must end with a slash", topics[0])
	}
	if _, err := regexp.Compile(text); err != nil {
		return nil, fmt.Errorf("the pattern of topics: %w", err)
	}
	return regexp.Compile("^(?:" + text + ")$")
}

// CheckSelection is like [CheckTopics] for the result of [Topics].
func CheckSelection(topics []string) error {
	if pattern, err := patternOf(topics); pattern != nil || err != nil {
		return err
	}
	return CheckTopics(topics)
}

// Selects reports whether the result of [Topics] includes a topic.
func Selects(topics []string, name string) bool {
	pattern, _ := patternOf(topics) // CheckSelection has accepted it
	return slices.Contains(topics, name) || pattern != nil && pattern.MatchString(name)
}
