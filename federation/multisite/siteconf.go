// SPDX-License-Identifier: Apache-2.0

// This file gives each site its own values of a topology's conf keys.
//
// The home stores the conf with its own values, so that its workers and its supervisors need to know nothing of other sites' values. The
// home keeps the values that it has replaced, and computes from them the conf that each member gets.

package multisite

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/kafkaspout"
)

// varyingKeys returns the keys of Storm and gust that may differ between sites. The other keys decide about task ids, the wire format or
// scheduling, or belong to a site's operator.
func varyingKeys() []string {
	return []string{
		config.GustKafkaSpouts, config.TopologyDebug, config.TopologyEnvironment, config.TopologyMaxSpoutPending, config.TopologyStateProviderConfig,
		config.TopologyStatsSampleRate, config.TopologyWorkerChildopts, config.TopologyWorkerGcChildopts,
	}
}

// entryOf returns the conf values that a topology sets for one site only, in gust.topology.site.conf.
func entryOf(conf config.Conf, site string) config.Conf {
	return config.Conf(conf.Map(config.GustTopologySiteConf)).Map(site)
}

// CheckSiteConf refuses per-site conf values (gust.topology.site.conf) that would not take effect. sites are the home and its peers, and
// kafkaSpouts are the ids of the topology's Kafka spouts.
func CheckSiteConf(conf config.Conf, sites, kafkaSpouts []string) error {
	entries := config.Conf(conf.Map(config.GustTopologySiteConf))
	for _, site := range entries.Keys() {
		entry, isMap := entries[site].(map[string]any)
		switch {
		case !slices.Contains(sites, site):
			return fmt.Errorf("%s names %q, but takes the sites %v, each with a map of conf keys", config.GustTopologySiteConf, site, sites)
		case !isMap:
			return fmt.Errorf("%s needs a map of conf keys for site %s", config.GustTopologySiteConf, site)
		}
		if err := checkEntry(entry, kafkaSpouts); err != nil {
			return fmt.Errorf("%s, %s: %w", config.GustTopologySiteConf, site, err)
		}
	}
	return nil
}

func checkEntry(entry config.Conf, kafkaSpouts []string) error {
	for _, key := range entry.Keys() {
		first, _, _ := strings.Cut(key, ".")
		reserved := slices.Contains([]string{"gust", "nimbus", "storm", "supervisor"}, first) || strings.HasPrefix(key, "topology.submitter.")
		predefined := reserved || config.KnownKey(key)
		switch {
		case key == config.TopologyWorkers:
			return fmt.Errorf("use %s in place of %s", config.GustTopologySiteWorkers, key)
		case predefined && !slices.Contains(varyingKeys(), key):
			return fmt.Errorf("%s cannot differ between sites; only your own keys can, and %s", key, strings.Join(varyingKeys(), ", "))
		}
	}
	return cmp.Or(config.ValidateTopology(entry), config.ValidateOwn(entry), kafkaspout.Check(entry.Map(config.GustKafkaSpouts), kafkaSpouts))
}

// withEntry returns a copy of a conf with one site's own values applied. The properties of Kafka spouts are merged, and other values are
// replaced.
func withEntry(conf, entry config.Conf) config.Conf {
	next := config.Merge(conf, entry)
	if entry.Has(config.GustKafkaSpouts) {
		next[config.GustKafkaSpouts] = kafkaspout.Merge(conf.Map(config.GustKafkaSpouts), entry.Map(config.GustKafkaSpouts))
	}
	return next
}

// OwnKafkaSettings returns the Kafka settings that the submitter has chosen (gust.kafka.spouts). It returns nil if they equal the site's,
// because some clients submit their whole storm.yaml.
func OwnKafkaSettings(submitted, site config.Conf) config.Conf {
	if reflect.DeepEqual(submitted[config.GustKafkaSpouts], site[config.GustKafkaSpouts]) {
		return nil
	}
	return submitted.Map(config.GustKafkaSpouts)
}

// ConfAtHome returns a submitted conf with the home site's entry of gust.topology.site.conf applied. site is the home's own conf. The
// result also records the replaced values, from which the other members' confs are computed. Each replaced value is recorded as a list of
// one element, or as an empty list if the key was not set.
func ConfAtHome(submitted, site config.Conf) config.Conf {
	common := config.Merge(submitted, nil)
	delete(common, config.GustTopologySiteConfReplaced)
	if OwnKafkaSettings(submitted, site) == nil {
		delete(common, config.GustKafkaSpouts)
	}
	entry := entryOf(config.Merge(site, common), site.String(config.GustSiteName, ""))
	keys := entry.Keys()
	// The home's own Kafka settings are added to the conf later, and must not reach other sites. The submitted Kafka settings are therefore
	// recorded as replaced.
	if Wanted(config.Merge(site, common)) && site.Has(config.GustKafkaSpouts) {
		keys = append(keys, config.GustKafkaSpouts)
	}
	replaced := map[string]any{}
	for _, key := range keys {
		replaced[key] = []any{}
		if value, set := common[key]; set {
			replaced[key] = []any{value}
		}
	}
	own := withEntry(common, entry)
	if len(replaced) > 0 {
		own[config.GustTopologySiteConfReplaced] = replaced
	}
	return own
}

// SetKafkaSettings sets gust.kafka.spouts in a conf that is about to be stored, from the site's conf and the topology's own conf. It leaves
// out the settings that concern none of the topology's Kafka spouts.
func SetKafkaSettings(stored, site, own config.Conf, kafkaSpouts []string) {
	settings := kafkaspout.Only(kafkaspout.Merge(site.Map(config.GustKafkaSpouts), own.Map(config.GustKafkaSpouts)), kafkaSpouts)
	delete(stored, config.GustKafkaSpouts)
	if len(settings) > 0 {
		stored[config.GustKafkaSpouts] = map[string]any(settings)
	}
}

// ShippedTo returns the conf that the home sends to one member. It has the topology's own keys (Shipped) with that member's entry of
// gust.topology.site.conf applied, and no values of any other site. site is the home's own conf.
func ShippedTo(member string, stored, site config.Conf) config.Conf {
	common := maps.Clone(stored)
	for key, noted := range stored.Map(config.GustTopologySiteConfReplaced) {
		delete(common, key)
		if values, _ := noted.([]any); len(values) > 0 {
			common[key] = values[0]
		} else if value, set := site[key]; set && key != config.GustKafkaSpouts {
			common[key] = value
		}
	}
	return withEntry(Shipped(common, site), entryOf(stored, member))
}
