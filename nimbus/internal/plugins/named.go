// SPDX-License-Identifier: Apache-2.0

// The Java classes that a conf names and gust does not have.

package plugins

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/topology"
)

// The services of the plug-in host that Nimbus uses.
const (
	schedulerService  = "scheduler"
	validatorService  = "validator"
	notifierService   = "notifier"
	metricsService    = "metrics"
	rackService       = "racks"
	credentialService = "credentials"
	renewerService    = "renewer"
)

// Named returns the plug-ins that Nimbus has to run for a conf.
func Named(conf config.Conf) ([]pluginhost.Plugin, error) {
	list := schedulerAndStrategies(conf)
	add := func(service, key string, builtIn ...string) {
		if class := conf.Class(key); class != "" && !slices.Contains(builtIn, class) {
			list = append(list, pluginhost.Plugin{Service: service, Key: key, Class: class})
		}
	}
	if !validatorWaived(conf) {
		add(validatorService, config.NimbusTopologyValidator, defaultValidator)
	}
	add(notifierService, config.NimbusTopologyActionNotifierPluginClass)
	add(rackService, config.StormNetworkTopographyPlugin,
		"org.apache.storm.networktopography.DefaultRackDNSToSwitchMapping", "org.apache.storm.testing.AlternateRackDNSToSwitchMapping")
	addAll := func(service, key string) {
		for _, class := range conf.Strings(key) {
			list = append(list, pluginhost.Plugin{Service: service, Key: key, Class: class})
		}
	}
	addAll(credentialService, config.NimbusAutocredentialPluginsClasses)
	addAll(renewerService, config.NimbusCredentialRenewersClasses)
	const key = config.StormClusterMetricsConsumerRegister
	consumers, _ := conf[key].([]any)
	for i, entry := range consumers {
		consumer := config.Conf(config.Conf{key: entry}.Map(key))
		text, err := consumer.JSON()
		var fields struct{ Argument json.RawMessage }
		if err != nil || consumer.Class("class") == "" || json.Unmarshal(text, &fields) != nil {
			return nil, fmt.Errorf("%s: entry %d must be a map with a class and, optionally, an argument", key, i+1)
		}
		list = append(list, pluginhost.Plugin{Service: metricsService, Key: key, Class: consumer.Class("class"), Argument: fields.Argument})
	}
	return list, nil
}

// Optional reports whether Nimbus can work without all of these plug-ins. Release 0.1.0 ignored the keys of such plug-ins, so a conf
// that names one whose class is missing must still start.
func Optional(list []pluginhost.Plugin) bool {
	return !slices.ContainsFunc(list, func(p pluginhost.Plugin) bool { return p.Service == schedulerService || p.Service == validatorService })
}

// schedulerAndStrategies returns the scheduler, followed by the users' strategies that it may load. It returns nothing if gust does all
// the scheduling.
func schedulerAndStrategies(conf config.Conf) []pluginhost.Plugin {
	list := []pluginhost.Plugin{{Service: schedulerService, Key: config.StormScheduler, Class: conf.Class(config.StormScheduler)}}
	add := func(key, class, kind string) {
		if class != "" && !slices.Contains(config.KnownClasses(kind), class) {
			list = append(list, pluginhost.Plugin{Service: schedulerService, Key: key, Class: class})
		}
	}
	for _, key := range []string{config.TopologySchedulerStrategy, config.ResourceAwareSchedulerPriorityStrategy} {
		add(key, conf.Class(key), key)
	}
	for _, class := range conf.Strings(config.NimbusSchedulerStrategyClassWhitelist) {
		add(config.NimbusSchedulerStrategyClassWhitelist, class, config.TopologySchedulerStrategy)
	}
	if config.JavaScheduler(conf) || topology.ResourceAware(conf) && len(list) > 1 {
		return list
	}
	return nil
}

const defaultValidator = "org.apache.storm.nimbus.DefaultTopologyValidator"

// validatorWaived reports whether the conf names a validator, and also says that Nimbus should run without it.
func validatorWaived(conf config.Conf) bool {
	class := conf.Class(config.NimbusTopologyValidator)
	return class != "" && class != defaultValidator && slices.Contains(conf.Strings(config.GustUnenforcedKeys), config.NimbusTopologyValidator)
}

// keysOf lists the conf keys that name the plug-ins.
func keysOf(list []pluginhost.Plugin) string {
	keys := make([]string, len(list))
	for i := range list {
		keys[i] = list[i].Key
	}
	return strings.Join(slices.Compact(keys), ", ")
}
