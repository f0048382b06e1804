// SPDX-License-Identifier: Apache-2.0

// This file tests what an update sends to a member and when, and updates while a member is lost.

package gateway

import (
	"archive/zip"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/rpc"
)

const jarBytes = 1 << 20

// startForUpdates returns two sites with the ports for several versions, and the supervisor of eu. us grants 3 MB.
func startForUpdates(t *testing.T) (eu, us *site, machine *nimbustest.Supervisor) {
	t.Helper()
	eu, us = startPairWith(t, func(_ string, conf config.Conf, peer map[string]any) {
		peer["may"] = []any{"run"}
		conf[config.GustNimbusDetectionTimeoutSecs] = int64(60) // A busy machine must not make the only supervisor count as silent.
		ports, err := testbed.PortRanges(1, 4)
		testbed.Must(t, err)
		conf[config.GustGatewayPorts] = []any{int64(ports[0]), int64(ports[0] + 3)}
	})
	return eu, us, eu.SupervisorOn(t, "e", nimbustest.Host, map[string]string{"gust.version": "test"}, 6700)
}

// jarOf returns a JAR with an uncompressed file of some size.
func jarOf(t *testing.T, size int) string {
	t.Helper()
	var jar strings.Builder
	archive := zip.NewWriter(&jar)
	file, err := archive.CreateHeader(&zip.FileHeader{Name: "filler", Method: zip.Store})
	testbed.Must(t, err)
	_, err = file.Write(make([]byte, size))
	testbed.Must(t, err, archive.Close())
	return jar.String()
}

// update asks for a version of words with count in a site, and with the given content of its JAR.
func (s *site) update(t *testing.T, countSite, jar string) (update.Plan, error) {
	t.Helper()
	client := s.Client(t)
	location, err := client.BeginFileUpload(t.Context())
	testbed.Must(t, err)
	for chunk := range slices.Chunk([]byte(jar), fileChunk) {
		testbed.Must(t, client.UploadChunk(t.Context(), location, chunk))
	}
	code, err := rpc.Encode(t.Context(), nimbustest.WordCount(1, 2, 4))
	testbed.Must(t, err, client.FinishFileUpload(t.Context(), location))
	conf := fmt.Sprintf(`{"gust.topology.sites": {"count": %q}, "gust.update.drain.secs": 1, "gust.update.rollback": false,
		"gust.update.healthy.secs": 1, "gust.update.deadline.secs": 1}`, countSite)
	return update.Call().Ask(t.Context(), client, update.Request{Topology: "words", Jar: location, Conf: conf, Code: code})
}

// mustUpdate repeats an update until the gateway's report and the previous version allow it.
func (s *site) mustUpdate(t *testing.T, countSite, jar string) (plan update.Plan) {
	t.Helper()
	var err error
	testbed.Poll{Explain: func() string { return fmt.Sprint(err) }}.Until(t, "the update to be accepted", func() bool {
		plan, err = s.update(t, countSite, jar)
		return err == nil
	})
	return plan
}

// awaitVersion waits until the site has the record of a version.
func (s *site) awaitVersion(t *testing.T, id string) (record *multisite.Record) {
	t.Helper()
	nimbustest.Until(t, "the record of "+id, func() bool {
		record, _ = s.gateway.siteStore.Topology(t.Context(), id) // The wait ends with the test if this keeps failing.
		return record != nil
	})
	return record
}

func (s *site) bytesFromPeer() int64 { return s.gateway.mesh.Status()[0].Received }

func TestAJarIsSentOnceAndBeforeTheSwitch(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, us, machine := startForUpdates(t)
	first := eu.submit(t, 1)
	us.awaitVersion(t, first)
	jar := jarOf(t, jarBytes)

	machine.Answer(update.Readiness{Fetching: true}) // This keeps the home from draining.
	second := eu.mustUpdate(t, "us", jar).Next.ID
	nimbustest.Until(t, "the JAR to be staged", func() bool { return slices.Contains(us.gateway.stagedOf("eu"), second) })
	if got := us.bytesFromPeer(); got < jarBytes {
		t.Fatalf("us has received %d bytes before the switch, want the JAR's %d", got, jarBytes)
	}
	machine.Answer(update.Readiness{})
	us.awaitVersion(t, second)

	third := eu.mustUpdate(t, "us", jar).Next.ID
	us.awaitVersion(t, third)
	if getBlob(t, us.Client(t), third+"-stormjar.jar") != jar {
		t.Error("us has another JAR")
	}
	if got := us.bytesFromPeer(); got >= 2*jarBytes {
		t.Errorf("us has received %d bytes, want one JAR of %d", got, jarBytes)
	}
	us.awaitEmptyInbox(t)
}

func TestAMembersRefusalEndsAnUpdateBeforeTheSwitch(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, us, _ := startForUpdates(t)
	us.awaitVersion(t, eu.submit(t, 1))
	eu.mustUpdate(t, "us", jarOf(t, 4*jarBytes))
	var h update.History
	client := eu.Client(t)
	testbed.Poll{Explain: func() string { return fmt.Sprintf("%+v", h) }}.Until(t, "the update to be given up", func() bool {
		h, _ = update.HistoryCall().Ask(t.Context(), client, update.Query{Topology: "words"})
		return strings.Contains(fmt.Sprint(h), "site us refuses it")
	})
	if h.Current != 1 {
		t.Errorf("version %d runs, want 1", h.Current)
	}
	nimbustest.Until(t, "the announcement to end", func() bool { return len(eu.gateway.staging()) == 0 })
}

func TestALostSiteBlocksOnlyAnUpdateThatNeedsIt(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, us, _ := startForUpdates(t)
	first := eu.submit(t, 1)
	us.awaitVersion(t, first)
	us.stop()
	nimbustest.Until(t, "us to be lost", func() bool {
		report, err := eu.gateway.siteStore.Report(t.Context())
		return err == nil && slices.ContainsFunc(report.Parts, func(p multisite.Part) bool { return p.Site == "us" && p.Stale })
	})
	if _, err := eu.update(t, "us", jarOf(t, 1)); !strings.Contains(fmt.Sprint(err), "site us is unreachable; wait for it, or update") {
		t.Fatalf("an update that needs us: %v", err)
	}
	plan := eu.mustUpdate(t, "eu", jarOf(t, 1))
	if !strings.Contains(fmt.Sprint(plan.Warnings), "site us is unreachable") {
		t.Errorf("the warnings are %q", plan.Warnings)
	}
	eu.awaitVersion(t, plan.Next.ID)

	us.start(t, nil)
	part := us.awaitVersion(t, plan.Next.ID)
	if part.Plan.Placement.Runs("us") {
		t.Error("us runs tasks again")
	}
	if !slices.Contains(part.Succession.IDs(), first) {
		t.Errorf("us takes over the buffers of %v, want those of %s", part.Succession.IDs(), first)
	}
}
