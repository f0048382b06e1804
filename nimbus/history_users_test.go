// SPDX-License-Identifier: Apache-2.0

// This file tests which topologies getTopologyHistory lists for a user.

package nimbus_test

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestTheHistoryListsWhatAUserMayRead(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{
		config.NimbusAdmins: []any{"admin"}, config.NimbusAdminsGroups: []any{"ops"}, config.LogsUsers: []any{"auditor"},
		config.StormGroupMappingService:       "org.apache.storm.security.auth.FixedGroupsMapping",
		config.StormGroupMappingServiceParams: map[string]any{"storm.fixed.group.mapping": map[string]any{"bob": []any{"devs"}, "olga": []any{"ops"}}},
	}})
	c, machine := site.Client(t), site.Supervisor(t, "one", 6700, 6701)
	anns := nimbustest.Submit(t, c, "anns", config.Conf{config.TopologyUsers: []any{"ann"}}, nimbustest.WordCount(1, 1, 1))
	devs := nimbustest.Submit(t, c, "devs", config.Conf{config.LogsGroups: []any{"devs"}}, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "both assignments", func() bool { return machine.Executors(anns) > 0 && machine.Executors(devs) > 0 })
	check := func() {
		t.Helper()
		both := []string{anns, devs}
		for user, want := range map[string][]string{"": both, "admin": both, "olga": both, "auditor": both, "ann": {anns}, "bob": {devs}, "eve": nil} {
			if history, err := c.GetTopologyHistory(t.Context(), user); err != nil || !slices.Equal(history.TopoIds, want) {
				t.Errorf("%q gets %v, %v; want %v", user, history, err, want)
			}
		}
	}
	check()
	for _, name := range []string{"anns", "devs"} {
		if err := c.KillTopologyWithOpts(t.Context(), name, &storm.KillOptions{WaitSecs: new(int32(0))}); err != nil {
			t.Fatal(err)
		}
	}
	nimbustest.Until(t, "the topologies are gone", func() bool {
		list, err := c.GetTopologySummaries(t.Context())
		return err == nil && len(list) == 0
	})
	check()
}
