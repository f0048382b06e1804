// SPDX-License-Identifier: Apache-2.0

// This file asks the routes for samples and for autoscaling where they must refuse.

package ui

import (
	"net/http"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestRoutesSayWhyTheyCannotAct(t *testing.T) {
	t.Parallel()
	site, id := withWords(t, nil)
	b, path := serveSite(t, site, nil, nil), "POST topology/"+id
	b.expect(http.StatusConflict, "topology.eventlogger.executors is 0", path+"/debug/enable/10")
	b.expect(http.StatusConflict, "use gust tap", path+"/component/split/debug/enable/10")
	b.expect(http.StatusOK, "success", path+"/debug/disable/0")
	b.expect(http.StatusConflict, "nothing can be sampled from split", path+"/component/split/tap")
	b.expect(http.StatusNotFound, "has no component", path+"/component/none/tap")
	b.expect(http.StatusForbidden, "csrfToken", path+"/component/split/tap", "Origin", "http://other.example")
	b.expect(http.StatusBadRequest, "needs a maximum", path+"/component/split/autoscale")
	b.expect(http.StatusNotFound, "has no bolt", path+"/component/none/autoscale")

	path = "POST topology/" + nimbustest.Submit(t, site.Client(t), "logged", config.Conf{config.TopologyEventloggerExecutors: int64(1)}, nimbustest.WordCount(1, 1, 1))
	b.expect(http.StatusOK, "success", path+"/component/split/debug/enable/10")
	b.expect(http.StatusNotFound, "no spout or bolt", path+"/component/none/debug/enable/10")
}
