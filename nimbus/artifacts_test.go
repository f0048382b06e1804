// SPDX-License-Identifier: Apache-2.0

// Tests of the blobs of "storm jar --artifacts", and of the warnings about unsafe submits.

package nimbus_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestArtifactsOfOneSubmitAreRemoved(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.MonitorEvery, c.BlobDelay = time.Second, 0 }})
	c := site.Client(t)
	exists := func(key string) bool {
		there, err := c.IsRemoteBlobExists(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		return there
	}
	unique := func() string { return "dep-g-a-jar-1-" + uuid.NewString() + ".jar" }
	own, inUse, abandoned, shared := unique(), unique(), unique(), "dep-g-a-jar-1.jar"
	for _, key := range []string{own, inUse, abandoned, shared} {
		putBlob(t, c, key, "x")
	}
	first, second := nimbustest.WordCount(1, 1, 1), nimbustest.WordCount(1, 1, 1)
	first.DependencyArtifacts, second.DependencyArtifacts = []string{own, inUse, shared}, []string{inUse}
	id := nimbustest.Submit(t, c, "first", nil, first)
	nimbustest.Submit(t, c, "second", nil, second)
	if err := c.KillTopologyWithOpts(t.Context(), "first", &storm.KillOptions{WaitSecs: new(int32)}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "the clean-up", func() bool { return !exists(id + "-stormjar.jar") })
	if exists(own) || !exists(abandoned) {
		t.Fatalf("the topology's artifact exists: %v; a recent upload exists: %v", exists(own), exists(abandoned))
	}
	site.StopNimbus()
	site.StartNimbus(t, func(c *nimbus.Config) {
		c.MonitorEvery, c.BlobDelay, c.InboxEvery, c.InboxKeep = time.Second, 0, time.Second, 0
	})
	c = site.Client(t)
	nimbustest.Until(t, "the abandoned upload is gone", func() bool { return !exists(abandoned) })
	if !exists(inUse) || !exists(shared) {
		t.Errorf("the artifact in use exists: %v; the shared one exists: %v", exists(inUse), exists(shared))
	}
}

func TestAnotherUsersArtifactIsReported(t *testing.T) {
	t.Parallel()
	s, topo := startSecured(t, nil), nimbustest.WordCount(1, 1, 1)
	topo.DependencyArtifacts = []string{"dep-g-a-jar-1.jar"}
	putDependency(t, s.users["ann"], topo.DependencyArtifacts[0])
	for user, want := range map[string]bool{"ann": false, "bob": true} {
		warnings := savedConf(t, s.users[user], nimbustest.Submit(t, s.users[user], "of-"+user, nil, topo))[config.GustStateWarnings]
		if strings.Contains(fmt.Sprint(warnings), "dep-g-a-jar-1.jar") != want {
			t.Errorf("%s gets the warnings %v", user, warnings)
		}
	}
}

func TestAProgramThatNeedsTheDaemonsLoginIsReported(t *testing.T) {
	t.Parallel()
	c := nimbustest.Start(t, nimbustest.Options{
		Conf: config.Conf{config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: "daemons:sesame"},
	}).Client(t)
	for name, secure := range map[string]bool{"old": false, "new": true} {
		id := nimbustest.Submit(t, c, name, config.Conf{config.GustTopologyGoBinary: "app", config.GustTopologyGoSecure: secure}, nimbustest.WordCount(1, 1, 1))
		if warnings := savedConf(t, c, id)[config.GustStateWarnings]; strings.Contains(fmt.Sprint(warnings), "ZooKeeper login") == secure {
			t.Errorf("the %s program gets the warnings %v", name, warnings)
		}
	}
}
