// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcmd"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/ui"
)

// compatibilityTable returns the status of each name in one section of the compatibility page.
func compatibilityTable(t *testing.T, title string) map[string]string {
	t.Helper()
	page, err := os.ReadFile("../../docs/start/compatibility.md")
	noFault(t, err)
	_, section, _ := strings.Cut(string(page), "\n## "+title+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	statuses := map[string]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| (`.*?) \\| (.*?) \\|(.*)\\|$").FindAllStringSubmatch(section, -1) {
		status, explained := row[2], strings.TrimSpace(row[3]) != ""
		if status != "same" && (!explained || status != "differs" && status != "no") {
			t.Errorf("%s: a row is \"same\", or \"differs\" or \"no\" with an explanation: %s", title, row[0])
		}
		for _, name := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(row[1], -1) {
			if statuses[name[1]] != "" {
				t.Errorf("%s: %s is in two rows", title, name[1])
			}
			statuses[name[1]] = status
		}
	}
	return statuses
}

// listsAll checks that a section has all of names, and besides them only some of optional.
func listsAll(t *testing.T, title string, names, optional []string) map[string]string {
	t.Helper()
	statuses := compatibilityTable(t, title)
	for _, name := range names {
		if statuses[name] == "" {
			t.Errorf("%s: %s is missing", title, name)
		}
	}
	for name := range statuses {
		if !slices.Contains(names, name) && !slices.Contains(optional, name) {
			t.Errorf("%s: Storm has no %s", title, name)
		}
	}
	return statuses
}

func TestCompatibilityPageHasEveryCall(t *testing.T) {
	t.Parallel()
	var calls []string
	for prefix, service := range map[string]reflect.Type{
		"": reflect.TypeFor[storm.Nimbus](), "Supervisor.": reflect.TypeFor[storm.Supervisor](),
		"DistributedRPC.": reflect.TypeFor[storm.DistributedRPC](), "DistributedRPCInvocations.": reflect.TypeFor[storm.DistributedRPCInvocations](),
	} {
		for method := range service.Methods() {
			name := strings.TrimSuffix(method.Name, "_") // Thrift's compiler renames result
			calls = append(calls, prefix+strings.ToLower(name[:1])+name[1:])
		}
	}
	listsAll(t, "Thrift calls", calls, nil)
}

func TestCompatibilityPageHasEveryCommand(t *testing.T) {
	t.Parallel()
	var names []string
	for _, cmd := range stormcmd.NewStorm().Commands() {
		if !cmd.Hidden {
			names = append(names, cmd.Name())
		}
	}
	for name, status := range listsAll(t, "Commands", names, []string{"help"}) {
		if missing := slices.ContainsFunc(stormcmd.NewMissingCommands(), func(c *cobra.Command) bool { return c.Name() == name }); missing != (status == "no") {
			t.Errorf("the page says %q of storm %s", status, name)
		}
	}
}

func TestCompatibilityPageHasEveryRoute(t *testing.T) {
	t.Parallel()
	routes := []string{
		"log", "daemonlog", "searchLogs", "listLogs", "dumps/{topology}/{worker}", "dumps/{topology}/{worker}/{file}", "download", "daemondownload",
		"search", "deepSearch/{topology}", "/drpc/{function}", "/drpc/{function}/{arguments}",
	}
	for _, pattern := range ui.StormRoutes() {
		_, route, _ := strings.Cut(pattern, " /api/v1/")
		routes = append(routes, route)
	}
	listsAll(t, "REST routes", routes, nil)
}

// TestCompatibilityPageHasEveryPlugin recognizes the keys that name classes by their defaults and their names.
func TestCompatibilityPageHasEveryPlugin(t *testing.T) {
	t.Parallel()
	defaults, err := config.Builtin()
	noFault(t, err)
	named := regexp.MustCompile(`(\.(class|classes|plugin|plugins|authorizer|scheduler|filter|transport|register|decorators|hooks|provider|reporters|auto-credentials|service))$`)
	keys := slices.DeleteFunc(config.StormKeys(), func(key string) bool {
		return !named.MatchString(key) && !strings.Contains(fmt.Sprint(defaults[key]), "org.apache.storm.")
	})
	for key, status := range listsAll(t, "Plug-in points", keys, config.StormKeys()) {
		var value any = "com.example.Own"
		e := config.ExplainKey(config.Conf{key: value}, key, config.AllDaemons)
		if e.Effect == config.EffectInvalid {
			e = config.ExplainKey(config.Conf{key: []any{value}}, key, config.AllDaemons)
		}
		if status == "same" && slices.Contains([]config.Effect{config.EffectRefused, config.EffectProtection, config.EffectNone}, e.Effect) {
			t.Errorf("the page says \"same\" of %s, but gust says: %s", key, e.Reason)
		}
	}
}
