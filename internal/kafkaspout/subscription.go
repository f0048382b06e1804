// SPDX-License-Identifier: Apache-2.0

// This file describes what Storm's Kafka spouts read, and compares that. Java's class Subscription does the same within one topology.

package kafkaspout

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// Subscription is what a spout reads, as Storm's connector publishes it in the spout's conf. A part that is unknown is empty.
type Subscription struct {
	Spout   string `json:"spout"`
	Group   string `json:"group"`
	Brokers string `json:"brokers,omitempty"`
	// Topics has names with commas between them, or a regular expression.
	Topics string `json:"topics,omitempty"`
}

var topicNames = regexp.MustCompile(`^[\w.,-]+$`)

// Subscriptions returns those of the spouts that have published their group, sorted by spout.
func Subscriptions(conf config.Conf, user *storm.StormTopology) (found []Subscription) {
	replaced := config.Conf(conf.Map(config.GustKafkaSpouts))
	for _, id := range In(user) {
		own := confOf(user.Spouts[id].Common)
		properties := config.Merge(replaced.Map(all), replaced.Map(id))
		s := Subscription{
			Spout: id, Group: properties.String("group.id", own.String("config.groupid", "")), Topics: own.String("config.topics", ""),
			Brokers: cmp.Or(strings.Join(properties.Strings("bootstrap.servers"), ","), strings.Join(own.Strings("config.bootstrap.servers"), ",")),
		}
		if s.Group != "" {
			found = append(found, s)
		}
	}
	return found
}

// SubscriptionsByBolt returns the subscriptions whose records can reach each bolt. It leaves out the spouts that run as on Storm.
func SubscriptionsByBolt(conf config.Conf, user *storm.StormTopology) map[string][]Subscription {
	byBolt := map[string][]Subscription{}
	for _, s := range Subscriptions(conf, user) {
		if isOff(conf, user.Spouts[s.Spout]) {
			continue
		}
		for _, bolt := range Downstream(user, s.Spout) {
			byBolt[bolt] = append(byBolt[bolt], s)
		}
	}
	return byBolt
}

// SharesOffsets reports whether two spouts may commit offsets for the same partition to the same group.
func (s Subscription) SharesOffsets(other Subscription) bool {
	return s.Group == other.Group && s.SharesCluster(other) && s.SharesTopics(other)
}

// SharesCluster reports whether the spouts have a broker's address in common, or the addresses of one are unknown.
func (s Subscription) SharesCluster(other Subscription) bool {
	isOthers := func(broker string) bool { return slices.Contains(split(other.Brokers), broker) }
	return s.Brokers == "" || other.Brokers == "" || slices.ContainsFunc(split(s.Brokers), isOthers)
}

// SharesTopics reports whether the spouts may read one topic. Two patterns always may.
func (s Subscription) SharesTopics(other Subscription) bool {
	if topicNames.MatchString(s.Topics) {
		return slices.ContainsFunc(split(s.Topics), other.mayRead)
	}
	return !topicNames.MatchString(other.Topics) || other.SharesTopics(s)
}

func (s Subscription) mayRead(topic string) bool {
	if topicNames.MatchString(s.Topics) {
		return slices.Contains(split(s.Topics), topic)
	}
	matches, err := regexp.MatchString("^(?:"+s.Topics+")$", topic)
	return s.Topics == "" || matches || err != nil // A filter of the user's may describe its topics in any way.
}

func split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}
