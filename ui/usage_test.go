// SPDX-License-Identifier: Apache-2.0

// This file follows a supervisor's measurements through Nimbus to the REST API.

package ui

import (
	"net/http"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestUsageOfWorkers(t *testing.T) {
	t.Parallel()
	site, id := withWords(t, config.Conf{config.TopologyReadonlyUsers: []any{"reader"}})
	b := serveSite(t, site, config.Conf{config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: acl}, nil)
	b.expect(http.StatusOK, `{"workers":[]}`, "GET topology/"+id+"/usage", as, "reader")
	b.expect(http.StatusBadRequest, "id= or host=", "GET supervisor/usage", as, "reader")

	client, usage := site.Client(t), monitor.Usage{CPU: 12.5, Memory: 1 << 20, Processes: 3}
	report := monitor.UsageReport{Supervisor: "s1", Workers: []monitor.WorkerUsage{
		{Topology: id, Port: 6700}, {Topology: id, Port: 6700, Usage: usage}, {Topology: id, Port: 1}, {Topology: "gone-1-1", Port: 6700},
	}}
	const numbers = `"cpu_percent":12.5,"memory_bytes":1048576,"processes":3}`
	for _, path := range []string{"topology/" + id + "/usage", "topology/" + id + "/flow", "supervisor/usage?id=s1"} {
		nimbustest.Until(t, path+" has the one valid measurement", func() bool {
			testbed.Must(t, report.Report(t.Context(), client))
			_, body, _ := b.do("GET "+path, as, "reader")
			return strings.Contains(body, numbers) && strings.Count(body, "cpu_percent") == 1
		})
	}
	b.expect(http.StatusOK, `{"workers":[]}`, "GET supervisor/usage?id=s1", as, "stranger")
	b.expect(http.StatusOK, `{"workers":[]}`, "GET supervisor/usage?host=elsewhere", as, "reader")
}
