// SPDX-License-Identifier: Apache-2.0

// This file loads the dashboards and the alert rules with the parsers of those who will read them.

package monitoring

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/internal/testbed"
)

const docs = "../../../docs/monitoring"

func TestMain(m *testing.M) {
	cog.NewRuntime().RegisterPanelcfgVariant(timeseries.VariantConfig())
	cog.NewRuntime().RegisterDataqueryVariant(prometheus.VariantConfig())
	m.Run()
}

func read(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(docs, name))
	testbed.Must(t, err)
	return text
}

// promtool runs the one of the system, or that which scripts/setup has unpacked.
func promtool(t *testing.T, input string, args ...string) {
	t.Helper()
	program, err := exec.LookPath("promtool")
	if err != nil {
		program = testbed.NeedPart(t, "build/promtool", "make setup")
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("promtool %v (make setup installs it): %v\n%s", args, err, out)
	}
}

// alerts are the expressions of the rules, by name.
func alerts(t *testing.T) map[string]string {
	t.Helper()
	var file struct {
		Groups []struct {
			Rules []struct{ Alert, Expr string }
		}
	}
	testbed.Must(t, yaml.Unmarshal(read(t, "alerts.yml"), &file))
	all := map[string]string{}
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			all[rule.Alert] = rule.Expr
		}
	}
	return all
}

// decode reads twice: the SDK's strict decoders say success with an empty list of errors, at which they drop the panel themselves.
func decode(text []byte) (board dashboard.Dashboard, err error) { //nolint:staticcheck // the dashboards are in the first schema
	err = new(dashboard.Dashboard).UnmarshalJSONStrict(text) //nolint:staticcheck // the dashboards are in the first schema
	if list, ok := errors.AsType[cog.BuildErrors](err); err != nil && (!ok || len(list) > 0) {
		return board, err
	}
	if err := json.Unmarshal(text, &board); err != nil {
		return board, err
	}
	return board, board.Validate()
}

func TestMisspeltDashboardsAreRefused(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"schemaVersion", "includeAll", "gridPos", "showLegend", "legendFormat"} {
		if _, err := decode([]byte(strings.Replace(string(read(t, "gust-sites.json")), key, "misspelt", 1))); err == nil {
			t.Errorf("a misspelt %s passes", key)
		}
	}
}

// queries decodes the dashboards strictly, and gives the PromQL of their panels and variables as Grafana would send it.
func queries(t *testing.T) (all []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(docs, "*.json"))
	if err != nil || len(files) < 3 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		board, err := decode(read(t, filepath.Base(file)))
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		var own []string
		filled := []string{"$__rate_interval", "1m"}
		for _, variable := range board.Templating.List {
			filled = append(filled, "$"+variable.Name, ".*")
			if found := regexp.MustCompile(`^label_values\((.+), (\w+)\)$`).FindStringSubmatch(*variable.Query.String); found != nil {
				own = append(own, "count by ("+found[2]+") ("+found[1]+")")
			} else if variable.Type != dashboard.VariableTypeDatasource {
				t.Errorf("%s: the variable %s has no query", file, variable.Name)
			}
		}
		for _, each := range board.Panels {
			if _, known := each.Panel.Options.(*timeseries.Options); !known || len(each.Panel.Targets) == 0 {
				t.Errorf("%s: %s has no query, or is of a kind that TestMain does not register", file, *each.Panel.Title)
			}
			for _, target := range each.Panel.Targets {
				query, ok := target.(*prometheus.Dataquery)
				if !ok || query.Datasource == nil { // without one it is not decoded strictly
					t.Fatalf("%s: %s has a query without a data source, or of type %T", file, *each.Panel.Title, target)
				}
				own = append(own, query.Expr)
			}
		}
		for _, query := range own {
			if query = strings.NewReplacer(filled...).Replace(query); strings.Contains(query, "$") {
				t.Errorf("%s has no variable for %s", file, query)
			}
			all = append(all, query)
		}
	}
	return all
}

func TestAlerts(t *testing.T) {
	t.Parallel()
	testbed.Input(docs)
	promtool(t, "", "check", "rules", filepath.Join(docs, "alerts.yml"))
	promtool(t, "", "test", "rules", filepath.Join(docs, "alerts_test.yml"))
	tests := string(read(t, "alerts_test.yml"))
	for name := range alerts(t) {
		if !strings.Contains(tests, "alertname: "+name+"\n") {
			t.Errorf("%s has no test", name)
		}
	}
}

// TestDashboards has promtool parse each query as that of a rule.
func TestDashboards(t *testing.T) {
	t.Parallel()
	var rules []any
	for i, query := range queries(t) {
		rules = append(rules, map[string]string{"record": fmt.Sprint("query", i), "expr": query})
	}
	text, err := json.Marshal(map[string]any{"groups": []any{map[string]any{"name": "dashboards", "rules": rules}}})
	file := filepath.Join(t.TempDir(), "queries.yml")
	testbed.Must(t, err, os.WriteFile(file, text, 0o600))
	promtool(t, "", "check", "rules", file)
}
