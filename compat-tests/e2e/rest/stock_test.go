// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file points "gust ui" at Apache Storm's own Nimbus, supervisor and ZooKeeper.

package rest

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestWithStormsNimbus(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	b := &bed{T: t, site: &gustcluster.Site{UIPort: testbed.Port(t)}, routes: http.NewServeMux()}
	gust, err := testbed.Binary()
	b.must(err)
	stock := gustcluster.NewStock(t, fmt.Sprint("ui.port: ", b.site.UIPort), "site.password: "+secret, "executor.metrics.frequency.secs: 1")
	b.must(stock.Start(ctx))
	server, err := testbed.Start(testbed.Command{
		Name: "ui", Log: filepath.Join(dir, "ui.out"), Env: []string{"STORM_CONF_DIR=" + stock.ClientConf()}, Argv: []string{gust, "ui", "--bind", "127.0.0.1"},
	})
	b.must(err)
	t.Cleanup(server.Stop)
	_, err = harness.Submit(ctx, stock.Dir, harness.Submission{Main: "org.gust.compat.Steady", Args: []string{"steady", t.TempDir(), "compat.pause.ms=10"}})
	b.must(err)
	b.await("the UI", func() bool { return strings.Contains(server.Output(), "REST API is served") })
	b.path = "topology/" + url.PathEscape(text(b.get("topology/summary"), "topologies", 0, "id"))
	acks := func() bool {
		status, page := b.status(b.path)
		return status == "200" && at(page, "spouts", 0, "acked") != nil && text(page, "spouts", 0, "acked") != "0"
	}
	b.await("acks", acks)

	b.want("1", b.get("cluster/summary"), "supervisors")
	b.want("Leader", b.get("nimbus/summary"), "nimbuses", 0, "status")
	b.want("steady", b.get("supervisor?host=localhost"), "workers", 0, "topologyName")
	b.want("2", b.get(b.path+"/component/sink"), "executors")
	b.want("shuffle", b.get(b.path+"/visualization"), "pass", ":inputs", 0, ":grouping")
	for _, path := range []string{"cluster/configuration", "supervisor/summary", "owner-resources", "history/summary", "session", b.path + "/metrics", b.path + "/logconfig"} {
		b.get(path) // without the secret, which Storm's Nimbus hands out
	}
	for _, path := range []string{"overview", "problems", "live", "events", "state", "sites", b.path + "/flow", b.path + "/history"} {
		if status, answer := b.status(path); status != "501" || !strings.Contains(text(answer, "errorMessage"), "Storm") {
			t.Errorf("%s: %s %v", path, status, answer)
		}
	}
	b.ok(http.MethodPost, b.path+"/deactivate", "")
	b.await("the action's effect", func() bool { return text(b.get(b.path), "status") == "INACTIVE" })

	b.must(stock.Kill(gustcluster.Nimbus))
	if status, answer := b.status("cluster/summary"); status != "503" {
		t.Errorf("without Nimbus: %s %v", status, answer)
	}
	// A page opens its stream while nobody knows what Nimbus will come. Left open, it would say "Live".
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/api/v1/live", b.site.UIPort), http.NoBody)
	b.must(err)
	var stream *http.Response
	b.await("a stream", func() bool {
		stream, err = (&http.Client{Timeout: 2 * limit}).Do(r) //nolint:bodyclose // below
		if b.must(err); stream.StatusCode != http.StatusOK {   // the last poll counts for a second
			b.must(stream.Body.Close())
		}
		return stream.StatusCode == http.StatusOK
	})
	b.must(stock.StartDaemon(ctx, gustcluster.Nimbus))
	_, err = io.Copy(io.Discard, stream.Body)
	b.must(err, stream.Body.Close())
	b.await("the same UI to show acks again", acks)
	b.ok(http.MethodPost, b.path+"/kill/0", "")
	b.await("the topology's end", func() bool { return len(list(b.get("topology/summary"), "topologies")) == 0 })
}

// status gives the one that fits, also where Storm's routes answer 500.
func (b *bed) status(path string) (status string, value any) {
	b.Helper()
	answer, value := b.call(http.MethodGet, path, "") //nolint:bodyclose // call has
	if status = answer.Header.Get("Gust-Status"); status == "" {
		status = strconv.Itoa(answer.StatusCode)
	}
	return status, value
}
