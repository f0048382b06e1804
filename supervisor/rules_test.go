// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file calls a supervisor as different users.

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestWhoMayCall(t *testing.T) {
	t.Parallel()
	conf := digesttest.Conf(t, "nimbus", "ann", "bob")
	conf[config.SupervisorThriftTransport] = conf[config.StormThriftTransport]
	delete(conf, config.StormThriftTransport) // The fake Nimbus has no login.
	site := newSite(t, 1, config.Merge(conf, config.Conf{
		config.SupervisorAuthorizer: authz.AuthorizerPackage + "SupervisorSimpleACLAuthorizer", config.NimbusDaemonUsers: []any{"nimbus"},
	}))
	sup, _ := site.start(patient)
	for _, method := range sup.server.Methods() {
		if _, ok := sup.rules()[method]; !ok {
			t.Errorf("%s has no rule", method)
		}
	}
	dir := site.layout().Topology(topology)
	site.ok(os.MkdirAll(dir, 0o700))
	site.ok(os.WriteFile(filepath.Join(dir, "stormconf.ser"), zipped([]byte(`{"topology.users": ["ann"]}`)), 0o600))
	addr, err := sup.Addr()
	site.ok(err)
	for _, c := range []struct{ user, want string }{{"ann", "yy-"}, {"bob", "---"}, {"nimbus", "--y"}} {
		client := storm.NewSupervisorClient(digesttest.Dial(t, addr.String(), c.user, ""))
		_, err := client.GetLocalAssignmentForStorm(t.Context(), topology)
		for i, err := range []error{
			err,
			client.SendSupervisorWorkerHeartbeat(t.Context(), &storm.SupervisorWorkerHeartbeat{StormID: topology, Executors: []*storm.ExecutorInfo{}}),
			client.SendSupervisorAssignments(t.Context(), &storm.SupervisorAssignments{}),
		} {
			if _, refused := errors.AsType[*storm.AuthorizationException](err); refused == (c.want[i] == 'y') {
				t.Errorf("%+v: call %d: %v", c, i, err)
			}
		}
	}
}

func TestOwnersNeedTheRightToABlob(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, map[string]any{config.StormBlobstoreAclValidationEnabled: true})
	sup, _ := site.start(patient)
	site.Nimbus.submit(topology, map[string]any{config.TopologyBlobstoreMap: map[string]any{"model": map[string]any{}}})
	site.Nimbus.mu.Lock()
	site.Nimbus.put("model", []byte("weights")) // Its access list is empty.
	site.Nimbus.mu.Unlock()
	site.assign(sup.ID(), topology, site.plan.Ports[0])
	site.push(sup)
	site.until("the blob is refused", func() bool {
		deaths := sup.board.deaths("", 0)
		return len(deaths) == 1 && strings.Contains(deaths[0].Obstacle, "does not have READ access to model")
	})
}
