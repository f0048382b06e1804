// SPDX-License-Identifier: Apache-2.0

// This file reads the resource-aware scheduler's settings, and reports the settings that only Storm's Java scheduler can carry out.

package scheduler

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/javacompat"
)

// The strategies of topology.scheduler.strategy, without their package.
const (
	strategyPackage = "org.apache.storm.scheduler.resource.strategies.scheduling."

	defaultStrategy    = "DefaultResourceAwareStrategy"
	genericStrategy    = "GenericResourceAwareStrategy"
	oldDefaultStrategy = "DefaultResourceAwareStrategyOld"
	oldGenericStrategy = "GenericResourceAwareStrategyOld"
	roundRobinStrategy = "RoundRobinResourceAwareStrategy"
	constraintStrategy = "ConstraintSolverStrategy"
)

// The values of resource.aware.scheduler.priority.strategy.
const (
	priorityPackage = "org.apache.storm.scheduler.resource.strategies.priority."

	defaultPriority = priorityPackage + "DefaultSchedulingPriorityStrategy"
	fifoPriority    = priorityPackage + "FIFOSchedulingPriorityStrategy"
	genericPriority = priorityPackage + "GenericResourceAwareSchedulingPriorityStrategy"
)

// The values of storm.network.topography.plugin.
const (
	singleRack     = "org.apache.storm.networktopography.DefaultRackDNSToSwitchMapping"
	alternateRacks = "org.apache.storm.testing.AlternateRackDNSToSwitchMapping"
)

// Storm's default values, which apply if a conf lacks the corresponding keys.
const (
	defaultAttempts    = 5
	defaultMaxHeap     = 768
	defaultRank        = 29
	defaultMaxStates   = 10_000
	defaultTimeoutSecs = 60
)

// class returns the Java class name that the conf has under key, or fallback. It translates the package backtype.storm, which releases
// before Storm 1.0 used, to org.apache.storm.
func class(conf config.Conf, key, fallback string) string {
	if name := conf.String(key, ""); name != "" {
		return strings.Replace(name, "backtype.storm.", "org.apache.storm.", 1)
	}
	return fallback
}

// ErrNeedsJava marks a setting of the resource-aware scheduler that only Java code can carry out.
var ErrNeedsJava = errors.New("not built into gust's resource-aware scheduler")

// NeedsJava returns an error if the confs have settings that the kind ResourceAware cannot carry out: a strategy, a priority strategy or a
// rack mapping that is not one of Storm's own, or pools that come from anywhere but a file. daemon is Nimbus's conf and saved is a
// topology's conf; either may be nil. The error wraps ErrNeedsJava and names each key. Everything else that Storm's scheduler does is built
// in.
func NeedsJava(daemon, saved config.Conf) error {
	var errs []error
	check := func(conf config.Conf, key, prefix string, known ...string) {
		name, ok := strings.CutPrefix(class(conf, key, prefix+known[0]), prefix)
		if !ok || !slices.Contains(known, name) {
			errs = append(errs, fmt.Errorf("%s: %s is %w", key, conf.String(key, ""), ErrNeedsJava))
		}
	}
	for _, conf := range []config.Conf{daemon, saved} {
		check(conf, config.TopologySchedulerStrategy, strategyPackage,
			defaultStrategy, genericStrategy, oldDefaultStrategy, oldGenericStrategy, roundRobinStrategy, constraintStrategy)
	}
	check(daemon, config.ResourceAwareSchedulerPriorityStrategy, "", defaultPriority, fifoPriority, genericPriority)
	check(daemon, config.StormNetworkTopographyPlugin, "", singleRack, alternateRacks)
	if uri := daemon.String(config.SchedulerConfigLoaderUri, ""); uri != "" && !strings.HasPrefix(strings.ToLower(uri), "file:") {
		errs = append(errs, fmt.Errorf("%s: a loader for anything but a file: URI is %w", config.SchedulerConfigLoaderUri, ErrNeedsJava))
	}
	return errors.Join(errs...)
}

// ResourcesFrom reads the resource-aware scheduler's settings from Nimbus's conf, except for the users' guaranteed resources (Pools), which
// may come from a file.
func ResourcesFrom(conf config.Conf) Resources {
	return Resources{
		MinWorkerCPU: conf.Float(config.StormWorkerMinCpuPcorePercent, 0),
		Priority:     class(conf, config.ResourceAwareSchedulerPriorityStrategy, ""),
		Allowed:      conf.Strings(config.NimbusSchedulerStrategyClassWhitelist),
		Attempts:     int(conf.Int(config.ResourceAwareSchedulerMaxTopologySchedulingAttempts, 0)),
		MaxStates:    int(conf.Int(config.ResourceAwareSchedulerConstraintMaxStateSearch, 0)),
	}
}

// Pools holds the guaranteed resources by user, and then by "cpu", "memory" or the name of a generic resource.
type Pools map[string]map[string]float64

// The names of CPU and memory in a pool.
const (
	PoolCPU    = "cpu"
	PoolMemory = "memory"
)

// PoolsFrom reads resource.aware.scheduler.user.pools. It returns nil if the key is not set.
func PoolsFrom(conf config.Conf) (Pools, error) {
	const key = config.ResourceAwareSchedulerUserPools
	users := config.Conf(conf.Map(key))
	if users == nil {
		if conf[key] != nil {
			return nil, fmt.Errorf("%s must be a map from users to their resources", key)
		}
		return nil, nil
	}
	pools := make(Pools, len(users))
	for _, user := range users.Keys() {
		pool := config.Conf(users.Map(user))
		if pool == nil {
			return nil, fmt.Errorf("%s: the pool of %s must be a map, such as {cpu: 1000, memory: 8192}", key, user)
		}
		pools[user] = make(map[string]float64, len(pool))
		for _, name := range pool.Keys() {
			amount := pool.Float(name, -1)
			if !(amount >= 0) || math.IsInf(amount, 0) {
				return nil, fmt.Errorf("%s: %s of %s must be a number that is not negative", key, name, user)
			}
			pools[user][name] = amount
		}
	}
	return pools, nil
}

// MapRacks sets the rack of each supervisor that has no rack yet, if the conf names Storm's AlternateRackDNSToSwitchMapping. That mapping
// puts the sorted hosts alternately into two racks.
func MapRacks(conf config.Conf, supervisors []Supervisor) {
	if class(conf, config.StormNetworkTopographyPlugin, singleRack) != alternateRacks {
		return
	}
	racks := map[string]string{}
	for i := range supervisors {
		racks[supervisors[i].Host] = ""
	}
	for i, host := range slices.SortedFunc(maps.Keys(racks), javacompat.Compare) {
		racks[host] = [...]string{"RACK1", "RACK2"}[i%2]
	}
	for i := range supervisors {
		if s := &supervisors[i]; s.Rack == "" {
			s.Rack = racks[s.Host]
		}
	}
}

// rules holds the scheduling settings from one topology's conf.
type rules struct {
	// strategy is the class name in topology.scheduler.strategy, without Storm's package.
	strategy string
	// rank is topology.priority, where 0 is the most important.
	rank                                 int64
	maxHeap                              float64
	oneExecutor, oneComponent, proximity bool
	ackersPerWorker, maxStates           int
	// machines is topology.isolate.machines, the maximum number of supervisors that the round-robin strategy may use.
	machines int
	timeout  time.Duration
}

func rulesFrom(conf config.Conf) rules {
	timeout := conf.Int(config.SchedulingTimeoutSecondsPerTopology, defaultTimeoutSecs)
	return rules{
		strategy:        strategyOf(conf),
		rank:            conf.Int(config.TopologyPriority, defaultRank),
		maxHeap:         roundUp(conf.Float(config.TopologyWorkerMaxHeapSizeMb, defaultMaxHeap)),
		oneExecutor:     conf.Bool(config.TopologyRasOneExecutorPerWorker, false),
		oneComponent:    conf.Bool(config.TopologyRasOneComponentPerWorker, false),
		proximity:       conf.Bool(config.TopologyRasOrderExecutorsByProximityNeeds, false),
		ackersPerWorker: int(conf.Int(config.TopologyRasAckerExecutorsPerWorker, 1)),
		maxStates:       int(conf.Int(config.TopologyRasConstraintMaxStateSearch, defaultMaxStates)),
		machines:        int(conf.Int(config.TopologyIsolateMachines, math.MaxInt32)),
		timeout:         time.Duration(min(timeout, conf.Int(config.TopologyRasConstraintMaxTimeSecs, timeout))) * time.Second,
	}
}

func strategyOf(conf config.Conf) string {
	return strings.TrimPrefix(class(conf, config.TopologySchedulerStrategy, defaultStrategy), strategyPackage)
}

// constraints holds the placement rules from topology.ras.constraints and topology.spread.components.
type constraints struct {
	// apart lists pairs of components that must not share a worker.
	apart [][2]string
	// perNode holds, by component name, the maximum number of the component's executors on one supervisor.
	perNode map[string]int
}

func constraintsFrom(conf config.Conf) constraints {
	c := constraints{perNode: map[string]int{}}
	for _, name := range conf.Strings(config.TopologySpreadComponents) {
		c.perNode[name] = 1
	}
	pairs, _ := conf[config.TopologyRasConstraints].([]any)
	for _, pair := range pairs {
		if names := (config.Conf{"": pair}).Strings(""); len(names) >= 2 {
			c.apart = append(c.apart, [2]string{names[0], names[1]})
		}
	}
	byComponent := config.Conf(conf.Map(config.TopologyRasConstraints))
	for _, name := range byComponent.Keys() {
		own := config.Conf(byComponent.Map(name))
		if limit := own.Int("maxNodeCoLocationCnt", 0); limit > 0 {
			c.perNode[name] = int(limit)
		}
		for _, other := range own.Strings("incompatibleComponents") {
			c.apart = append(c.apart, [2]string{name, other})
		}
	}
	return c
}

// DataflowWarnings returns a warning if a dataflow sets keys that only steer the resource-aware scheduler's search, which does not place
// dataflows. It returns nil for the other schedulers. own holds the dataflow's keys that differ from Nimbus's conf.
func (k Kind) DataflowWarnings(own config.Conf) []string {
	keys := slices.DeleteFunc([]string{
		config.TopologyRasConstraints, config.TopologySpreadComponents, config.TopologyRasOneExecutorPerWorker,
		config.TopologyRasOneComponentPerWorker, config.TopologyRasOrderExecutorsByProximityNeeds,
	}, func(key string) bool { return own[key] == nil })
	if k != ResourceAware || len(keys) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("set, and without effect: %s (each worker of a dataflow gets an equal share of every operator)", strings.Join(keys, ", "))}
}

// Warnings returns warnings about the scheduling keys that a topology sets but that have no effect. own holds the keys that differ from
// Nimbus's conf, saved is the topology's whole conf, and tasks lists the names of its components.
func (k Kind) Warnings(own, saved config.Conf, tasks []string) []string {
	var warnings []string
	ignored := func(why string, keys ...string) {
		if keys = slices.DeleteFunc(keys, func(key string) bool { return own[key] == nil }); len(keys) > 0 {
			warnings = append(warnings, fmt.Sprintf("set, and without effect: %s (%s)", strings.Join(keys, ", "), why))
		}
	}
	if k != ResourceAware {
		ignored("storm.scheduler is not the resource-aware scheduler",
			config.TopologyPriority, config.TopologySchedulerStrategy, config.TopologySchedulerFavoredNodes, config.TopologySchedulerUnfavoredNodes,
			config.TopologyRasConstraints, config.TopologySpreadComponents, config.TopologyIsolateMachines, config.TopologyRasOneExecutorPerWorker,
			config.TopologyRasOneComponentPerWorker, config.TopologyRasAckerExecutorsPerWorker, config.TopologyRasOrderExecutorsByProximityNeeds,
			config.TopologyRasConstraintMaxStateSearch, config.TopologyRasConstraintMaxTimeSecs)
		return warnings
	}
	if strategyOf(saved) != roundRobinStrategy {
		ignored("topology.scheduler.strategy is not "+roundRobinStrategy, config.TopologyIsolateMachines)
	}
	if strategyOf(saved) != constraintStrategy {
		ignored("topology.scheduler.strategy is not "+constraintStrategy, config.TopologyRasConstraints, config.TopologySpreadComponents)
		return warnings
	}
	c, unknown := constraintsFrom(saved), map[string]bool{}
	for name := range c.perNode {
		unknown[name] = true
	}
	for _, pair := range c.apart {
		unknown[pair[0]], unknown[pair[1]] = true, true
	}
	for _, name := range tasks {
		delete(unknown, name)
	}
	if len(unknown) > 0 {
		warnings = append(warnings, "the scheduling constraints name components that do not exist: "+strings.Join(slices.Sorted(maps.Keys(unknown)), ", "))
	}
	return warnings
}
