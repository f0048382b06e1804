// SPDX-License-Identifier: Apache-2.0

// This file reads the notice in which a regional Kafka spout names its cluster and its topics.

package kafkaspout

import (
	"maps"
	"slices"
	"strings"
)

// Source is what a spout reads.
type Source struct {
	Cluster string
	// Topics has the id of each topic by its name. The id is "" if the client or the broker is too old to have one.
	Topics map[string]string
}

// ParseSource reports whether a component's error is such a notice, whose form is "gust source: CLUSTER TOPIC=ID...".
func ParseSource(reported string) (Source, bool) {
	text, found := strings.CutPrefix(reported, "gust source: ")
	words := strings.Fields(text)
	if !found || len(words) == 0 {
		return Source{}, false
	}
	s := Source{Cluster: words[0], Topics: map[string]string{}}
	for _, word := range words[1:] {
		if name, id, whole := strings.Cut(word, "="); whole {
			s.Topics[name] = id
		}
	}
	return s, true
}

// Shared returns the sorted topics that both sources read. It compares the topics' ids too, because clusters that were set up from one
// template often have the same id.
func (s Source) Shared(other Source) (topics []string) {
	if s.Cluster != other.Cluster {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(s.Topics)) {
		theirs, read := other.Topics[name]
		differs := theirs != "" && s.Topics[name] != "" && theirs != s.Topics[name]
		if read && !differs {
			topics = append(topics, name)
		}
	}
	return topics
}
