// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes the table of who may make which call, and compares gust's with Storm's.

package secure_test

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
)

// sharing gives the first user's topologies a listed user, a group and a read-only user. The account sync is in nogroup.
func sharing() map[string]any {
	return map[string]any{"topology.users": []string{"listed"}, "topology.groups": []string{"nogroup"}, "topology.readonly.users": []string{"reader"}}
}

// callers are the rows of the table. The stranger is in nimbus.users and the outsider is not. Only proxy may act as the owner.
func callers() []string {
	return []string{first, "listed", "sync", "reader", "stranger", "outsider", "admin", "supervisor", "proxy>" + first, "stranger>" + first}
}

type (
	cell    struct{ user, call string }
	outcome struct{ verdict, detail string }
	table   map[cell]outcome
)

// rights takes the table, and kills the topology target. The topologies that it submits get no slot, because all are in use.
func (c *cluster) rights(running topology, target string, submit ...string) table {
	c.t.Helper()
	args := []string{"testdata/Rights.java", c.path("logins"), c.workers(running)[0].topologyID, target, strings.Join(submit, ",")}
	rights := table{}
	for line := range strings.Lines(c.java(first, sharing(), append(args, callers()...)...)) {
		if cells := strings.Split(strings.TrimSuffix(line, "\n"), "\t"); len(cells) == 5 && cells[0] == "row" {
			rights[cell{cells[1], cells[2]}] = outcome{cells[3], cells[4]}
		}
	}
	// Two tables would also be equal if no login worked, or if nothing were checked.
	for at, want := range map[cell]string{
		{first, "killTopology"}: "allowed", {"sync", "rebalance"}: "allowed", {"reader", "getTopologyConf"}: "allowed",
		{"reader", "killTopology"}: "refused", {"stranger", "getTopologyConf"}: "refused", {"outsider", "getClusterInfo"}: "refused",
		{"proxy>" + first, "activate"}: "allowed", {"stranger>" + first, "activate"}: "refused", {"stranger", "beginBlobDownload"}: "refused",
		{"supervisor", "supervisor.sendSupervisorAssignments"}: "allowed", {first, "supervisor.sendSupervisorAssignments"}: "refused",
	} {
		if rights[at].verdict != want {
			c.t.Errorf("%v on %s is %v, not %s", at, target, rights[at], want)
		}
	}
	return rights
}

// difference is a row of the manual's table of differences, and the cells that it explains.
type difference struct {
	subject      string
	users, calls []string
	gust         string
}

func differences() []difference {
	impostor := []string{"stranger>" + first}
	ofRelease := []difference{
		{"`getSupervisorPageInfo`", append([]string{"outsider", "supervisor"}, impostor...), []string{"getSupervisorPageInfo"}, "refused"},
		{"`uploadNewCredentials` for the owner", []string{"admin"}, []string{"uploadNewCredentials for the owner"}, "allowed"},
	}
	if testbed.Version == testbed.Storm2 {
		const subject = "`listBlobs`, `createStateInZookeeper`, `getTopologyHistory`"
		ofRelease = []difference{
			{subject, []string{"sync", "stranger"}, []string{"listBlobs with the owner's key"}, "refused"},
			{subject, append([]string{"outsider", "supervisor"}, impostor...), []string{
				"listBlobs", "listBlobs with the owner's key", "createStateInZookeeper", "getTopologyHistory",
			}, "refused"},
			{"`uploadNewCredentials` for the owner", []string{"listed", "sync"}, []string{"uploadNewCredentials for the owner"}, "refused"},
		}
	}
	return append(ofRelease, []difference{
		{"`getBlobMeta` with access lists", []string{"supervisor"}, []string{"getBlobMeta", "isRemoteBlobExists"}, "allowed"},
		{"`getLeader`", []string{"supervisor"}, []string{"getLeader"}, "allowed"},
		{"Other calls about blobs", impostor, []string{
			"beginCreateBlob", "beginUpdateBlob", "uploadBlobChunk", "uploadBlobChunk in the owner's session", "finishBlobUpload", "cancelBlobUpload",
			"getBlobMeta", "isRemoteBlobExists", "setBlobMeta", "beginBlobDownload", "beginBlobDownload of a topology's conf", "downloadBlobChunk",
			"getBlobReplication", "updateBlobReplication", "deleteBlob",
		}, "refused"},
		{"Upload and download sessions", []string{"listed", "sync", "reader", "stranger", "admin"}, []string{
			"uploadChunk in the owner's session", "uploadBlobChunk in the owner's session",
		}, "failed"},
		{"Upload and download sessions", []string{"outsider", "supervisor"}, []string{"uploadBlobChunk in the owner's session"}, "failed"},
		{"`killTopology` without a waiting time, with access lists", []string{"listed", "sync"}, []string{"killTopology"}, "allowed"},
		{"`updateBlobReplication`", []string{"listed", "sync", "reader", "stranger", "outsider", "supervisor"}, []string{"updateBlobReplication"}, "refused"},
	}...)
}

// compare checks that the tables differ exactly where the manual says so.
func (c *cluster) compare(stock, gust table) {
	c.t.Helper()
	manual, err := os.ReadFile("../../../docs/operate/authorization.md")
	testbed.Must(c.t, err)
	want := maps.Clone(stock)
	for _, d := range differences() {
		if !strings.Contains(string(manual), "\n| "+d.subject+" |") {
			c.t.Errorf("the manual lists no difference for %s", d.subject)
		}
		for _, user := range d.users {
			for _, call := range d.calls {
				if stock[cell{user, call}].verdict == d.gust {
					c.t.Errorf("%s of %s is %s in Storm too", call, user, d.gust)
				}
				want[cell{user, call}] = outcome{verdict: d.gust}
			}
		}
	}
	byCall := func(a, b cell) int { return cmp.Or(cmp.Compare(a.call, b.call), cmp.Compare(a.user, b.user)) }
	for _, at := range slices.SortedFunc(maps.Keys(want), byCall) {
		if gust[at].verdict != want[at].verdict {
			c.t.Errorf("%s of %s is %v in gust, and %v in Storm", at.call, at.user, gust[at], stock[at])
		}
	}
	c.t.Logf("compared %d calls of %d users", len(want)/len(callers()), len(callers()))
}
