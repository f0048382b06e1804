// SPDX-License-Identifier: Apache-2.0

// The indirect ways in which a user or a worker could reach what belongs to others.

package nimbus_test

import (
	"errors"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// putDependency uploads a blob with the access list that Storm's client gives to dependencies.
func putDependency(t *testing.T, c *storm.NimbusClient, key string) {
	t.Helper()
	meta := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{{Type: storm.AccessControlType_OTHER, Access: authz.BlobRead}}}
	session, err := c.BeginCreateBlob(t.Context(), key, meta)
	if err := errors.Join(err, c.FinishBlobUpload(t.Context(), session)); err != nil {
		t.Fatal(err)
	}
}

func TestBlobsOnWhichOthersRely(t *testing.T) {
	t.Parallel()
	s, ctx := startSecured(t, config.Conf{
		config.StormBlobstoreAclValidationEnabled: true, config.NimbusMonitorFreqSecs: int64(1), config.NimbusTopologyBlobstoreDeletionDelayMs: int64(0),
	}), t.Context()
	ann, bob := s.users["ann"], s.users["bob"]
	for _, key := range []string{s.id + "-stormconf.ser", s.id + "-stormcode.ser"} {
		s.expect(t, "update of "+key, "admin", func(c *storm.NimbusClient) error { return errorOf(c.BeginUpdateBlob(ctx, key)) })
	}

	putDependency(t, ann, "dep-artifact.jar")
	putDependency(t, ann, "dep-of-ann.jar")
	putDependency(t, bob, "dep-of-bob.jar")
	early, err := ann.BeginUpdateBlob(ctx, "dep-artifact.jar")
	if err != nil {
		t.Fatal(err)
	}
	dependent := nimbustest.WordCount(1, 1, 1)
	dependent.DependencyJars, dependent.DependencyArtifacts = []string{"dep-of-ann.jar", "dep-of-bob.jar"}, []string{"dep-artifact.jar"}
	id := nimbustest.Submit(t, bob, "bobs", nil, dependent)
	if err := ann.FinishBlobUpload(ctx, early); !refused(err) {
		t.Errorf("ann finishes an update of an artifact that bob runs: %v", err)
	}
	s.expect(t, "update of an artifact", "admin", func(c *storm.NimbusClient) error { return errorOf(c.BeginUpdateBlob(ctx, "dep-artifact.jar")) })

	if err := bob.KillTopologyWithOpts(ctx, "bobs", &storm.KillOptions{WaitSecs: new(int32(0))}); err != nil {
		t.Fatal(err)
	}
	exists := func(key string) bool {
		there, err := s.users["admin"].IsRemoteBlobExists(ctx, key)
		if err != nil {
			t.Fatal(err)
		}
		return there
	}
	nimbustest.Until(t, "bob's topology is cleaned up", func() bool { return !exists(id + "-stormjar.jar") })
	if anns, bobs := exists("dep-of-ann.jar"), exists("dep-of-bob.jar"); !anns || bobs {
		t.Errorf("after the end of bob's topology, ann's dependency exists: %v, and bob's: %v", anns, bobs)
	}
}

// dialAsWorker logs in with the token of a topology.
func dialAsWorker(t *testing.T, site *nimbustest.Site, id string) *storm.NimbusClient {
	t.Helper()
	var tokens workertoken.Holder
	nimbustest.Until(t, id+" has a token", func() bool {
		stored, err := site.State.Credentials(t.Context(), id)
		return err == nil && stored != nil && len(stored.Creds) > 0 && tokens.Set(t.Context(), stored.Creds) == nil
	})
	client := thriftauth.WorkerClient(site.Conf, thriftauth.Nimbus).WithToken(tokens.Login(workertoken.Nimbus))
	conn, err := rpc.Dial(t.Context(), site.Addr(), client.Config(rpc.ClientConfig{ConnectTimeout: time.Minute, CallTimeout: time.Minute}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return storm.NewNimbusClient(conn)
}

func TestWhichWorkersActAsTheirOwners(t *testing.T) {
	t.Parallel()
	runsAsAdmin := func(c *nimbus.Config) { c.User = "admin" }
	site, ctx := nimbustest.Start(t, nimbustest.Options{
		Quiet: true, Tune: runsAsAdmin,
		Conf:    config.Conf{config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: "daemons:sesame"},
		Cluster: func(c *cluster.Config) { c.Scheme, c.Auth = "digest", []byte("daemons:sesame") },
	}), t.Context()
	old := nimbustest.Submit(t, site.Client(t), "old", nil, nimbustest.WordCount(1, 1, 1))
	site.StopNimbus()
	site.Conf = config.Merge(config.Merge(site.Conf, digesttest.Conf(t, "admin", "ann")), config.Conf{
		config.NimbusAuthorizer: authz.AuthorizerPackage + "SimpleACLAuthorizer", config.NimbusAdmins: []any{"admin"},
	})
	site.StartNimbus(t, runsAsAdmin)
	ann := storm.NewNimbusClient(digesttest.Dial(t, site.Addr(), "ann", ""))
	words := nimbustest.Submit(t, ann, "words", nil, nimbustest.WordCount(1, 1, 1))

	ownerless := dialAsWorker(t, site, old)
	beat := &storm.SupervisorWorkerHeartbeat{StormID: old, Executors: []*storm.ExecutorInfo{}}
	if err := errors.Join(errorOf(ownerless.GetLeader(ctx)), ownerless.SendSupervisorWorkerHeartbeat(ctx, beat)); err != nil {
		t.Errorf("a worker of a topology without a principal sends a heartbeat: %v", err)
	}
	if err := errorOf(ownerless.BeginBlobDownload(ctx, words+"-stormconf.ser")); !refused(err) {
		t.Errorf("a worker of a topology without a principal downloads ann's conf: %v", err)
	}

	anns := dialAsWorker(t, site, words)
	if err := anns.KillTopologyWithOpts(ctx, "words", &storm.KillOptions{WaitSecs: new(int32(0))}); err != nil {
		t.Fatalf("ann's worker kills her topology: %v", err)
	}
	nimbustest.Until(t, "the open connection has lost ann's rights", func() bool { return refused(errorOf(anns.GetClusterInfo(ctx))) })
}
