// SPDX-License-Identifier: Apache-2.0

// This file parses a reporter's entry, with the keys and defaults of Storm's ScheduledStormReporter and its subclasses.

package spec

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Kind is a kind of reporter.
type Kind string

// The kinds of reporters that gust has.
const (
	Console  Kind = "console"
	CSV      Kind = "csv"
	Graphite Kind = "graphite"
)

// Reporter holds the settings of one reporter.
type Reporter struct {
	Kind   Kind
	Period time.Duration
	// RateUnit and DurationUnit are the units in which meters and timers are reported.
	RateUnit, DurationUnit time.Duration
	// Filter matches the names of the metrics to report. If it is nil, all are reported.
	Filter *regexp.Regexp
	// Locale is a language tag, or "" if none is set.
	Locale string
	// Daemons names the daemons that run the reporter too.
	Daemons []string
	// Warnings describes the settings that have no effect. The reporter runs in spite of them.
	Warnings []string

	// Dimensions makes a console reporter group short names by task and stream.
	Dimensions bool
	// Dir is the directory of a CSV reporter, or "" for the default.
	Dir string
	// Host, Port, UDP and Prefix are the settings of a Graphite reporter.
	Host   string
	Port   int
	UDP    bool
	Prefix string
}

// OfPlugin returns the kind of a class in storm.daemon.metrics.reporter.plugins, or "" if gust lacks that reporter.
func OfPlugin(class string) Kind {
	const prefix = "org.apache.storm.daemon.metrics.reporters."
	return map[string]Kind{prefix + "ConsolePreparableReporter": Console, prefix + "CsvPreparableReporter": CSV}[class]
}

// ParseList returns the reporters of a list that gust can run. The error says why it cannot run each of the others.
func ParseList(value any) ([]Reporter, error) {
	entries, ok := value.([]any)
	if !ok && value != nil {
		return nil, errors.New("the value is not a list")
	}
	var list []Reporter
	var faults []string
	for _, entry := range entries {
		if r, err := Parse(entry); err != nil {
			faults = append(faults, err.Error())
		} else {
			list = append(list, r)
		}
	}
	if faults != nil {
		return list, errors.New(strings.Join(faults, "; ")) // on one line, because it becomes part of a sentence
	}
	return list, nil
}

// Parse reads one entry of a list of reporters. If it fails, only the Daemons of the result are valid.
func Parse(value any) (Reporter, error) {
	values, ok := value.(map[string]any)
	if !ok {
		return Reporter{}, errors.New("an entry is not a map")
	}
	const prefix = "org.apache.storm.metrics2.reporters."
	e := &entry{values: values, read: map[string]bool{}}
	class := e.text("class")
	r := Reporter{Daemons: e.names("daemons"), Kind: map[string]Kind{
		prefix + "ConsoleStormReporter": Console, prefix + "CsvStormReporter": CSV, prefix + "GraphiteStormReporter": Graphite,
	}[class]}
	switch r.Kind {
	case Console:
		r.Dimensions, r.Locale = e.flag("report.dimensions.enabled"), e.text("locale")
	case CSV:
		r.Dir, r.Locale = e.text("csv.log.dir"), e.text("locale")
	case Graphite:
		r.Host, r.Port = e.text("graphite.host"), int(e.number("graphite.port", 0, math.MaxUint16))
		r.UDP, r.Prefix = e.udp("graphite.transport"), e.text("graphite.prefixed.with")
		if r.Host == "" || r.Port == 0 {
			e.fail(errors.New("graphite.host and graphite.port must be set"))
		}
	default:
		return r, fmt.Errorf("gust does not have the reporter %.200q", class)
	}
	r.RateUnit, r.DurationUnit = e.unit("rate.unit", time.Second), e.unit("duration.unit", time.Millisecond)
	unit := e.unit("report.period.units", time.Second)
	if r.Period = unit * time.Duration(e.number("report.period", 10, math.MaxInt64/int64(unit))); r.Period < time.Millisecond {
		e.fail(errors.New("report.period is shorter than a millisecond"))
	}
	var err error
	r.Filter, err = parseFilter(e.value("filter"))
	if e.fail(err); e.fault != nil {
		return r, fmt.Errorf("%s: %w", strings.TrimPrefix(class, prefix), e.fault)
	}
	if r.Filter == nil && values["filter"] != nil {
		e.warn("filter has no class, so all metrics are reported")
	}
	e.checkDaemons(r.Daemons)
	e.checkUnread()
	r.Warnings = e.warnings
	return r, nil
}

// entry reads the values of a map, and keeps the first fault.
type entry struct {
	values   map[string]any
	read     map[string]bool
	fault    error
	warnings []string
}

func (e *entry) value(key string) any {
	e.read[key] = true
	return e.values[key]
}

func (e *entry) fail(err error) {
	if e.fault == nil {
		e.fault = err
	}
}

func (e *entry) text(key string) string {
	text, ok := e.value(key).(string)
	if !ok && e.values[key] != nil {
		e.fail(fmt.Errorf("%s must be a string", key))
	}
	return text
}

// names reads a list of strings, or a single one.
func (e *entry) names(key string) (names []string) {
	list, ok := e.value(key).([]any)
	if !ok {
		list = []any{e.values[key]}
	}
	for _, value := range list {
		if value != nil {
			names = append(names, fmt.Sprint(value))
		}
	}
	return names
}

// number reads a positive integer, which may be quoted.
func (e *entry) number(key string, def, limit int64) int64 {
	if e.value(key) == nil {
		return def
	}
	n, err := strconv.ParseFloat(fmt.Sprint(e.values[key]), 64)
	if limit = min(limit, math.MaxInt32); err != nil || n < 1 || n > float64(limit) || n != math.Trunc(n) {
		e.fail(fmt.Errorf("%s must be an integer from 1 to %d", key, limit))
		return def
	}
	return int64(n)
}

func (e *entry) unit(key string, def time.Duration) time.Duration {
	unit, err := Unit(e.text(key), def)
	if err != nil {
		e.fail(fmt.Errorf("%s: %w", key, err))
	}
	return unit
}

// units returns the constants of Java's TimeUnit and their lengths.
func units() ([]string, []time.Duration) {
	return []string{"NANOSECONDS", "MICROSECONDS", "MILLISECONDS", "SECONDS", "MINUTES", "HOURS", "DAYS"},
		[]time.Duration{time.Nanosecond, time.Microsecond, time.Millisecond, time.Second, time.Minute, time.Hour, 24 * time.Hour}
}

// Unit returns the length of a constant of Java's TimeUnit. It returns def for an empty name, and with an error.
func Unit(name string, def time.Duration) (time.Duration, error) {
	names, lengths := units()
	if i := slices.Index(names, strings.ToUpper(name)); i >= 0 {
		return lengths[i], nil
	}
	if name == "" {
		return def, nil
	}
	return def, fmt.Errorf("%.40q is not one of %s", name, strings.Join(names, ", "))
}

// UnitName returns the plural, in lower case, of a unit that Unit has returned.
func UnitName(unit time.Duration) string {
	names, lengths := units()
	return strings.ToLower(names[max(slices.Index(lengths, unit), 0)])
}
