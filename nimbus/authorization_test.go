// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/clusterview"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/scaleout"
)

// securedSite has a connection for each user. Ann owns the topology words, which reader may see. Only stranger is not in nimbus.users.
type securedSite struct {
	*nimbustest.Site
	users map[string]*storm.NimbusClient
	id    string
}

func startSecured(t *testing.T, own config.Conf) securedSite {
	t.Helper()
	names := []string{"admin", "supervisor", "ann", "reader", "bob", "stranger"}
	conf := config.Merge(digesttest.Conf(t, names...), config.Conf{
		config.NimbusAuthorizer: authz.AuthorizerPackage + "SimpleACLAuthorizer", config.NimbusAdmins: []any{"admin"},
		config.NimbusSupervisorUsers: []any{"supervisor"}, config.NimbusUsers: []any{"ann", "reader", "bob"},
		config.NimbusImpersonationAuthorizer: authz.AuthorizerPackage + "ImpersonationAuthorizer",
		config.NimbusImpersonationAcl:        map[string]any{"admin": map[string]any{"hosts": []any{nimbustest.Host}, "groups": []any{"*"}}},
		config.UiHttpsKeystorePassword:       "of the daemons",
	})
	s := securedSite{Site: nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: config.Merge(conf, own)}), users: map[string]*storm.NimbusClient{}}
	for _, name := range names {
		s.users[name] = storm.NewNimbusClient(digesttest.Dial(t, s.Addr(), name, ""))
	}
	s.id = nimbustest.Submit(t, s.users["ann"], "words", config.Conf{
		config.TopologyReadonlyUsers: []any{"reader"}, config.TopologySubmitterUser: "bob", "db.password": "of ann",
	}, nimbustest.WordCount(1, 1, 1))
	return s
}

// refused tells a refusal from any other outcome, in each form that it can have.
func refused(err error) bool {
	_, declared := errors.AsType[*storm.AuthorizationException](err)
	return declared || extension.CodeOf(err) == extension.Denied || err != nil && strings.Contains(err.Error(), "AuthorizationException: ")
}

func errorOf[T any](_ T, err error) error { return err }

// expect makes a call as each user. Exactly the allowed ones must get past the rules.
func (s securedSite) expect(t *testing.T, what, allowed string, call func(*storm.NimbusClient) error) {
	t.Helper()
	for name, c := range s.users {
		if err := call(c); refused(err) == slices.Contains(strings.Fields(allowed), name) {
			t.Errorf("%s by %s: %v", what, name, err)
		}
	}
}

func TestWhoMayCall(t *testing.T) {
	t.Parallel()
	s, ctx := startSecured(t, nil), t.Context()
	id, query := s.id, monitor.Query{Name: "words"}
	type calls = map[string]func(*storm.NimbusClient) error
	for allowed, group := range map[string]calls{
		"admin ann reader bob": {
			"list":    func(c *storm.NimbusClient) error { return errorOf(c.GetTopologySummaries(ctx)) },
			"summary": func(c *storm.NimbusClient) error { return errorOf(c.GetTopologySummary(ctx, id)) },
			"upload":  func(c *storm.NimbusClient) error { return errorOf(c.BeginFileUpload(ctx)) },
			"submit": func(c *storm.NimbusClient) error {
				return c.SubmitTopology(ctx, "words", "", "{}", nimbustest.WordCount(1, 1, 1))
			},
			"overview": func(c *storm.NimbusClient) error { return errorOf(monitor.GetOverview.Ask(ctx, c, monitor.Query{})) },
			"states":   func(c *storm.NimbusClient) error { return errorOf(clusterview.States().Ask(ctx, c, struct{}{})) },
		},
		"admin ann reader": {
			"conf": func(c *storm.NimbusClient) error { return errorOf(c.GetTopologyConf(ctx, id)) },
			"code": func(c *storm.NimbusClient) error { return errorOf(c.GetUserTopology(ctx, id)) },
			"info": func(c *storm.NimbusClient) error { return errorOf(c.GetTopologyInfoByName(ctx, "words")) },
			"page": func(c *storm.NimbusClient) error { return errorOf(c.GetTopologyPageInfo(ctx, id, "", false)) },
			"log":  func(c *storm.NimbusClient) error { return errorOf(c.GetLogConfig(ctx, id)) },
			"flow": func(c *storm.NimbusClient) error { return errorOf(monitor.GetFlow.Ask(ctx, c, query)) },
		},
		"admin ann": {
			"activate": func(c *storm.NimbusClient) error { return c.Activate(ctx, "words") },
			"rebalance": func(c *storm.NimbusClient) error {
				return c.Rebalance(ctx, "words", &storm.RebalanceOptions{NumWorkers: new(int32(-1))})
			},
			"set log": func(c *storm.NimbusClient) error { return c.SetLogConfig(ctx, id, &storm.LogConfig{}) },
			"move":    func(c *storm.NimbusClient) error { return errorOf(move.Ask(ctx, c, move.Request{Topology: "words"})) },
			"tap": func(c *storm.NimbusClient) error {
				return errorOf(tap.Call().Ask(ctx, c, tap.Request{Topology: "words"}))
			},
			"autoscale": func(c *storm.NimbusClient) error {
				return errorOf(monitor.AutoscaleCall().Ask(ctx, c, monitor.Autoscale{Topology: "words"}))
			},
			"copy": func(c *storm.NimbusClient) error {
				return errorOf(scaleout.Call().Ask(ctx, c, scaleout.Request{Topology: "words"}))
			},
			"slide": func(c *storm.NimbusClient) error {
				return errorOf(multisite.SlideCall().Ask(ctx, c, multisite.Slide{Topology: id}))
			},
			"update blob": func(c *storm.NimbusClient) error { return errorOf(c.BeginUpdateBlob(ctx, id+"-stormjar.jar")) },
			"heartbeat": func(c *storm.NimbusClient) error {
				return c.SendSupervisorWorkerHeartbeat(ctx, &storm.SupervisorWorkerHeartbeat{StormID: id, Executors: []*storm.ExecutorInfo{}})
			},
		},
		"admin supervisor ann": {"conf blob": func(c *storm.NimbusClient) error { return errorOf(c.BeginBlobDownload(ctx, id+"-stormconf.ser")) }},
		"admin supervisor": {
			"assignments": func(c *storm.NimbusClient) error { return errorOf(c.GetSupervisorAssignments(ctx, "s")) },
			"room":        func(c *storm.NimbusClient) error { return monitor.Room{}.Report(ctx, c) },
			"own room":    func(c *storm.NimbusClient) error { return errorOf(monitor.AskRoom(ctx, c)) },
			"usage":       func(c *storm.NimbusClient) error { return monitor.UsageReport{}.Report(ctx, c) },
		},
		"admin": {
			"work": func(c *storm.NimbusClient) error { return errorOf(multisite.WorkCall().Ask(ctx, c, struct{}{})) },
			"reserved blob": func(c *storm.NimbusClient) error {
				return errorOf(c.BeginCreateBlob(ctx, "next-2-2-stormjar.jar", &storm.SettableBlobMeta{}))
			},
		},
	} {
		for what, call := range group {
			s.expect(t, what, allowed, call)
		}
	}
	bob := s.users["bob"]
	if e, ok := errors.AsType[*storm.AuthorizationException](bob.KillTopology(ctx, "words")); !ok || e.Msg != `killTopology on topology words is not authorized for user "bob"` {
		t.Errorf("bob's kill: %v", e)
	}
	if _, ok := errors.AsType[*storm.NotAliveException](bob.KillTopology(ctx, "none")); !ok {
		t.Error("the kill of an unknown topology is not answered with NotAliveException")
	}
	if _, err := leader.Dial(ctx, leader.Config{Seeds: []string{s.Addr()}, RPC: digesttest.Login(t, "stranger")}); !refused(err) {
		t.Errorf("the stranger looks for the leader: %v", err)
	}
	s.checkLists(t)
	s.checkOwnership(t)
}

func (s securedSite) checkLists(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	if err := s.State.AddEvents(ctx, []cluster.Event{{Topology: s.id, Why: "of words"}}); err != nil {
		t.Fatal(err)
	}
	for name, sees := range map[string]bool{"reader": true, "bob": false} {
		overview, err := monitor.GetOverview.Ask(ctx, s.users[name], monitor.Query{})
		events, err2 := clusterview.Events().Ask(ctx, s.users[name], struct{}{})
		blobs, err3 := s.users[name].ListBlobs(ctx, "")
		if err := errors.Join(err, err2, err3); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(fmt.Sprint(overview), s.id) != sees || strings.Contains(fmt.Sprint(events), "of words") != sees || len(blobs.Keys) > 0 {
			t.Errorf("%s sees %v, %v and %v", name, overview, events, blobs.Keys)
		}
	}
}

func (s securedSite) checkOwnership(t *testing.T) {
	t.Helper()
	ctx, ann, bob := t.Context(), s.users["ann"], s.users["bob"]
	text, err := s.users["reader"].GetTopologyConf(ctx, s.id)
	for _, want := range []string{`"topology.submitter.user":"ann"`, `"topology.submitter.principal":"ann"`, `"topology.users":["ann"]`} {
		if err != nil || !strings.Contains(text, want) || strings.Contains(text, "of ann") || strings.Contains(text, config.UiHttpsKeystorePassword) {
			t.Errorf("the conf lacks %s, or has a secret: %v", want, err)
		}
	}
	open, err := ann.BeginFileUpload(ctx)
	if err != nil || bob.UploadChunk(ctx, open, []byte("x")) == nil || bob.FinishFileUpload(ctx, open) == nil || ann.FinishFileUpload(ctx, open) != nil {
		t.Errorf("ann's upload is not only hers: %v", err)
	}
	if err := bob.SubmitTopology(ctx, "taken", nimbustest.Upload(t, ann), "{}", nimbustest.WordCount(1, 1, 1)); !refused(err) {
		t.Errorf("bob submits ann's JAR: %v", err)
	}
	download, err := ann.BeginBlobDownload(ctx, s.id+"-stormconf.ser")
	if err != nil || errorOf(bob.DownloadBlobChunk(ctx, download.Session)) == nil || errorOf(ann.DownloadBlobChunk(ctx, download.Session)) != nil {
		t.Errorf("ann's download is not only hers: %v", err)
	}
	blobMap := `{"topology.blobstore.map": {"` + s.id + `-stormconf.ser": {}}}`
	if err := bob.SubmitTopology(ctx, "curious", nimbustest.Upload(t, bob), blobMap, nimbustest.WordCount(1, 1, 1)); !refused(err) {
		t.Errorf("bob's topology names ann's conf: %v", err)
	}
	for _, c := range []struct {
		user, as string
		allowed  bool
	}{{"admin", "ann", true}, {"admin", "bob", false}, {"bob", "ann", false}} {
		atLogin := errorOf(storm.NewNimbusClient(digesttest.Dial(t, s.Addr(), c.user, c.as)).GetTopologyConf(ctx, s.id))
		var result storm.NimbusGetTopologyConfResult
		_, err := s.users[c.user].Client_().Call(ctx, "getTopologyConf", authz.OnBehalfOf(c.as, &storm.NimbusGetTopologyConfArgs{ID: s.id}), &result)
		if refused(atLogin) == c.allowed || err != nil || result.IsSetSuccess() != c.allowed {
			t.Errorf("%+v: %v; in the call %v, %v", c, atLogin, result.Aze, err)
		}
	}
}

func TestBlobACLs(t *testing.T) {
	t.Parallel()
	s, ctx := startSecured(t, config.Conf{config.StormBlobstoreAclValidationEnabled: true}), t.Context()
	ann, bob := s.users["ann"], s.users["bob"]
	meta := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{{Type: storm.AccessControlType_USER, Name: new("reader"), Access: authz.BlobRead}}}
	session, err := ann.BeginCreateBlob(ctx, "model", meta)
	if err != nil || bob.FinishBlobUpload(ctx, session) == nil || ann.FinishBlobUpload(ctx, session) != nil {
		t.Fatalf("ann's upload is not only hers: %v", err)
	}
	const readers, blobMap = "admin supervisor ann reader", `{"topology.blobstore.map": {"model": {}}}`
	s.expect(t, "download", readers, func(c *storm.NimbusClient) error { return errorOf(c.BeginBlobDownload(ctx, "model")) })
	s.expect(t, "metadata", readers, func(c *storm.NimbusClient) error { return errorOf(c.GetBlobMeta(ctx, "model")) })
	s.expect(t, "exists", readers, func(c *storm.NimbusClient) error { return errorOf(c.IsRemoteBlobExists(ctx, "model")) })
	s.expect(t, "update", "admin ann", func(c *storm.NimbusClient) error { return errorOf(c.BeginUpdateBlob(ctx, "model")) })
	for name, want := range map[string]int{"bob": 0, "reader": 1, "ann": 4} {
		if list, err := s.users[name].ListBlobs(ctx, ""); err != nil || len(list.Keys) != want {
			t.Errorf("%s lists %v: %v", name, list, err)
		}
	}
	dependent := nimbustest.WordCount(1, 1, 1)
	dependent.DependencyJars = []string{"model"}
	nimbustest.Submit(t, bob, "bobs", nil, nimbustest.WordCount(1, 1, 1))
	for what, err := range map[string]error{
		"delete":     bob.DeleteBlob(ctx, "model"),
		"set":        s.users["reader"].SetBlobMeta(ctx, "model", meta),
		"map":        bob.SubmitTopology(ctx, "a", nimbustest.Upload(t, bob), blobMap, nimbustest.WordCount(1, 1, 1)),
		"dependency": bob.SubmitTopology(ctx, "b", nimbustest.Upload(t, bob), "{}", dependent),
		"rebalance":  bob.Rebalance(ctx, "bobs", &storm.RebalanceOptions{TopologyConfOverrides: new(blobMap)}),
	} {
		if !refused(err) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := s.users["reader"].SubmitTopology(ctx, "c", nimbustest.Upload(t, s.users["reader"]), blobMap, dependent); err != nil {
		t.Errorf("a reader's topology: %v", err)
	}
}

// TestDataFromBeforeTheLogins secures a Nimbus whose blobs and topology were stored without owners.
func TestDataFromBeforeTheLogins(t *testing.T) {
	t.Parallel()
	site, ctx := nimbustest.Start(t, nimbustest.Options{Quiet: true}), t.Context()
	anybody := site.Client(t)
	id := nimbustest.Submit(t, anybody, "old", nil, nimbustest.WordCount(1, 1, 1))
	session, err := anybody.BeginCreateBlob(ctx, "shared", &storm.SettableBlobMeta{})
	if err := errors.Join(err, anybody.FinishBlobUpload(ctx, session)); err != nil {
		t.Fatal(err)
	}
	site.StopNimbus()
	site.Conf = config.Merge(config.Merge(site.Conf, digesttest.Conf(t, "admin", "bob")), config.Conf{
		config.NimbusAuthorizer: authz.AuthorizerPackage + "SimpleACLAuthorizer", config.NimbusAdmins: []any{"admin"},
		config.StormBlobstoreAclValidationEnabled: true,
	})
	site.StartNimbus(t, nil)
	s := securedSite{Site: site, users: map[string]*storm.NimbusClient{}}
	for _, name := range []string{"admin", "bob"} {
		s.users[name] = storm.NewNimbusClient(digesttest.Dial(t, site.Addr(), name, ""))
	}
	s.expect(t, "blob", "admin bob", func(c *storm.NimbusClient) error { return errorOf(c.BeginBlobDownload(ctx, "shared")) })
	s.expect(t, "JAR", "admin", func(c *storm.NimbusClient) error { return errorOf(c.BeginBlobDownload(ctx, id+"-stormjar.jar")) })
	s.expect(t, "deactivate", "admin", func(c *storm.NimbusClient) error { return c.Deactivate(ctx, "old") })
}
