// SPDX-License-Identifier: Apache-2.0

// This file has the description, and derives it from a topology.

package basis

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Basis is what the states of one bolt were built from.
type Basis struct {
	// Provider is the class that provides the state of one of Storm's stateful bolts.
	Provider string `json:"provider,omitempty"`
	// Fields has the paths of the kept fields, or only "auto".
	Fields []string `json:"fields,omitempty"`
	// Settings has a short form of each setting of a bolt with kept fields, by its path in the bolt or by KeyPrefix and its key in the conf.
	Settings map[string]string         `json:"settings,omitempty"`
	Feeds    []kafkaspout.Subscription `json:"feeds,omitempty"`
	// IsStable is true if the stable hash has placed all entries.
	IsStable bool `json:"stable,omitempty"`
	// Accepted has the lasting differences that the user has accepted.
	Accepted []string `json:"accepted,omitempty"`
}

// Of returns the basis of each bolt of a topology.
func Of(conf config.Conf, user *storm.StormTopology) map[string]Basis {
	fields, _ := fieldstate.Parse(conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	feeds := kafkaspout.SubscriptionsByBolt(conf, user)
	accepted := Lasting(conf.Strings(config.GustUpdateAccepted))
	all := map[string]Basis{}
	for id, bolt := range user.Bolts {
		if bolt == nil || bolt.BoltObject == nil {
			continue
		}
		b := Basis{Feeds: feeds[id], Accepted: accepted}
		b.IsStable = slices.Contains(conf.Strings(config.GustStateStableHash), id) && !slices.Contains(conf.Strings(config.GustStateStableHashUnproven), id)
		own := topology.ComponentConf(user, id)
		serialized := bolt.BoltObject.SerializedJava
		if bytes.Contains(serialized, []byte("org.apache.storm.topology.StatefulBoltExecutor")) {
			b.Provider = own.String(config.TopologyStateProvider, conf.String(config.TopologyStateProvider, ""))
		}
		if fields.Covers(id) && !bolt.BoltObject.IsSetShell() {
			b.Fields = fields.Components[id]
			if b.Fields == nil {
				b.Fields = []string{"auto"}
			}
			b.Settings = settingsOf(serialized, config.Merge(conf, own))
		}
		all[id] = b
	}
	return all
}

// Lasting returns those names of accepted differences that hold for later versions too. The name of any other one has a new value after "=".
func Lasting(accepted []string) (lasting []string) {
	for _, name := range accepted {
		if !strings.Contains(name, "=") {
			lasting = append(lasting, name)
		}
	}
	return lasting
}

// Text returns the stored form, which is "" if there is nothing to record.
func (b Basis) Text() string {
	text, _ := json.Marshal(b) // It has only strings.
	if string(text) == "{}" {
		return ""
	}
	return string(text)
}

// Parse reverses Text. It returns nil for a text that it does not understand.
func Parse(text string) (b *Basis) {
	if json.Unmarshal([]byte(text), &b) != nil {
		return nil
	}
	return b
}
