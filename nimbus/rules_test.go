// SPDX-License-Identifier: Apache-2.0

package nimbus

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/security/authz"
)

// TestEveryCallHasARule also compares each rule with the exceptions that Storm's interface declares.
func TestEveryCallHasARule(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../thrift/storm.thrift")
	if err != nil {
		t.Fatal(err)
	}
	_, service, _ := strings.Cut(string(text), "service Nimbus {")
	service, _, _ = strings.Cut(service, "}")
	n := New(Config{}, Deps{Cluster: new(cluster.State), Log: zap.NewNop()})
	rules := n.guard.Rules()
	for _, method := range n.server.Methods() {
		want := int(authz.Extension)
		if found := regexp.MustCompile(` ` + method + `\((?:.*(\d): AuthorizationException)?`).FindStringSubmatch(service); found != nil {
			want, _ = strconv.Atoi(found[1])
		}
		if rule, ok := rules[method]; !ok || int(rule.Exception) != want {
			t.Errorf("%s needs a rule with the exception %d, and has %+v", method, want, rule)
		}
		delete(rules, method)
	}
	for method := range rules {
		t.Errorf("there is a rule for %s, but no such method", method)
	}
}
