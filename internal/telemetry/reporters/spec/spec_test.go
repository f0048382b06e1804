// SPDX-License-Identifier: Apache-2.0

// This file tests which entries gust runs, and what it says about the others.

package spec

import (
	"maps"
	"reflect"
	"strings"
	"testing"
	"time"
)

func graphite(more map[string]any) map[string]any {
	entry := map[string]any{"class": "org.apache.storm.metrics2.reporters.GraphiteStormReporter", "graphite.host": "carbon", "graphite.port": int64(2003)}
	maps.Copy(entry, more)
	return entry
}

func filtered(expression string) map[string]any {
	return graphite(map[string]any{"filter": map[string]any{"class": regexFilter, "expression": expression}})
}

func TestSettings(t *testing.T) {
	t.Parallel()
	want := Reporter{Kind: Graphite, Period: 10 * time.Second, RateUnit: time.Second, DurationUnit: time.Millisecond, Host: "carbon", Port: 2003}
	if got, err := Parse(graphite(nil)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the defaults are %+v, %v", got, err)
	}
	want.Period, want.RateUnit, want.UDP, want.Prefix, want.Port, want.Daemons = 2*time.Minute, time.Hour, true, "p", 7, []string{"nimbus"}
	got, err := Parse(graphite(map[string]any{
		"report.period": 2.0, "report.period.units": "MINUTES", "rate.unit": "HOURS", "graphite.transport": "UDP", "graphite.prefixed.with": "p",
		"graphite.port": "7", "daemons": []any{"nimbus"},
	}))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestEntriesThatCannotRun(t *testing.T) {
	t.Parallel()
	for want, entry := range map[string]any{
		"not a map":                 "a.Reporter",
		"JmxStormReporter":          map[string]any{"class": "org.apache.storm.metrics2.reporters.JmxStormReporter"},
		"graphite.host and":         graphite(map[string]any{"graphite.host": nil}),
		"graphite.host must be a":   graphite(map[string]any{"graphite.host": []any{}}),
		"from 1 to 65535":           graphite(map[string]any{"graphite.port": int64(70000)}),
		"report.period must be":     graphite(map[string]any{"report.period": int64(0)}),
		"from 1 to 106751":          graphite(map[string]any{"report.period": int64(1 << 30), "report.period.units": "DAYS"}),
		"shorter than a":            graphite(map[string]any{"report.period.units": "NANOSECONDS"}),
		`"WEEKS" is not one of`:     graphite(map[string]any{"report.period.units": "WEEKS"}),
		`the filter "a.Filter"`:     graphite(map[string]any{"filter": map[string]any{"class": "a.Filter"}}),
		"needs a string as its exp": graphite(map[string]any{"filter": map[string]any{"class": regexFilter}}),
	} {
		if list, err := ParseList([]any{entry, graphite(nil)}); len(list) != 1 || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %d reporters and %v, want one and %q", entry, len(list), err, want)
		}
	}
}

func TestFilters(t *testing.T) {
	t.Parallel()
	for expression, want := range map[string]bool{
		`.*count`: true, `count`: false, `x|a\.b.*`: true, `a|x`: false, `(?i)A[.\[]b-\w+`: true, `\Qa.b\E[^]&]+`: true, `\Q[[\E`: false,
	} {
		r, err := Parse(filtered(expression))
		if err != nil || r.Filter.MatchString("a.b-count") != want {
			t.Errorf("%s: %v, want a match: %v", expression, err, want)
		}
	}
	for _, expression := range []string{`(?!a).*`, `a*+`, `(a)\1`, `\012`, `[a-z&&b]`, `[a[bc]]`, `[[:alpha:]]`, `[]a[b]]`, `(?iU)\w`, `\v`, `\p{Alpha}`, `a)|(b`} {
		if _, err := Parse(filtered(expression)); err == nil || !strings.Contains(err.Error(), "cannot evaluate") {
			t.Errorf("%s: %v", expression, err)
		}
	}
}

func FuzzFilter(f *testing.F) {
	for _, seed := range []string{`\Q`, `[^]`, `(?`, `a\Q\E`, `[\]]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, expression string) {
		if r, err := Parse(filtered(expression)); (err == nil) != (r.Filter != nil) {
			t.Errorf("%q gives the filter %v and %v", expression, r.Filter, err)
		}
	})
}
