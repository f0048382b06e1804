// SPDX-License-Identifier: Apache-2.0

// This file finds the spouts that read their topics again under a new topology id.

package kafkaspout

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// IsEarliest reports whether a spout reads Kafka with the strategy EARLIEST. Java writes the name of an enum's constant after its length.
func IsEarliest(spout *storm.SpoutSpec) bool {
	return readsKafka(spout) && bytes.Contains(spout.SpoutObject.SerializedJava, append([]byte{'t', 0, byte(len(earliest))}, earliest...))
}

// Rereads reports whether a bolt gets all its input again, because each spout that reaches it reads Kafka from the beginning.
func Rereads(conf config.Conf, user *storm.StormTopology, bolt string) (found bool) {
	for id, spout := range user.Spouts {
		if strings.HasPrefix(id, "$") || !slices.Contains(Downstream(user, id), bolt) {
			continue
		}
		if !IsEarliest(spout) || ContinuationIn(conf, id).Stored {
			return false
		}
		found = true
	}
	return found
}

// BeginAgain changes a conf so that a spout with EARLIEST does not continue from the offsets of another topology id.
func BeginAgain(conf config.Conf, spout string) {
	next := ContinuationIn(conf, spout)
	next.Stored = false
	bySpout := maps.Clone(conf.Map(config.GustKafkaPositionContinued))
	delete(bySpout, spout)
	if entry := next.Entry(); entry != nil {
		bySpout[spout] = entry
	}
	conf[config.GustKafkaPositionContinued] = bySpout
}

// RereadWarning says what repeats when an update lets a spout begin again.
func RereadWarning(user *storm.StormTopology, spout string) string {
	return fmt.Sprintf("the spout %.200q has the strategy EARLIEST and no longer feeds stored state, so it reads its topics from the beginning. "+
		"The bolts %.400s get all records again, and repeat what they write to other systems", spout, fmt.Sprintf("%q", Downstream(user, spout)))
}
