// SPDX-License-Identifier: Apache-2.0

package nimbus

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestSessions(t *testing.T) {
	t.Parallel()
	start := time.Now()
	var dropped []string
	s := newSessions(time.Minute, 2, nil, func(v string) { dropped = append(dropped, v) })
	for i, key := range []string{"first", "a", "b"} {
		s.open(key, key, start.Add(time.Duration(i-2)*time.Second))
	}
	if diff := cmp.Diff([]string{"first"}, dropped); diff != "" || len(s.byKey) != 2 {
		t.Errorf("the third session, where two may be open, dropped (-want +have):\n%s", diff)
	}
	dropped = nil
	if err := s.use("a", start.Add(50*time.Second), func(*string) error { return nil }); err != nil {
		t.Error(err)
	}
	s.expire(start.Add(time.Minute))
	if diff := cmp.Diff([]string{"b"}, dropped); diff != "" {
		t.Errorf("expired (-want +have):\n%s", diff)
	}
	if err := s.use("b", start, func(*string) error { return nil }); !errors.Is(err, errNoSession) {
		t.Errorf("use of an expired session says %v", err)
	}
	if v, err := s.end("a"); err != nil || v != "a" {
		t.Errorf("end says %q, %v", v, err)
	}
	if _, err := s.end("a"); !errors.Is(err, errNoSession) {
		t.Errorf("second end says %v", err)
	}
}

func TestManyTransfersEndOnlyTheirUsersOwn(t *testing.T) {
	t.Parallel()
	start := time.Now()
	var dropped []string
	s := newSessions(time.Minute, 3, nil, func(v string) { dropped = append(dropped, v) })
	for i, user := range []string{"ann", "bob", "bob", "bob", "bob", "carl"} {
		s.open(strconv.Itoa(i)+" of user "+user, user+strconv.Itoa(i), start.Add(time.Duration(i)))
	}
	if diff := cmp.Diff([]string{"bob1", "bob2", "bob3"}, dropped); diff != "" {
		t.Errorf("dropped (-want +have):\n%s", diff)
	}
}

// TestSessionsShareFiles uses tables that allow many transfers in a process that may open only a few files.
func TestSessionsShareFiles(t *testing.T) {
	t.Parallel()
	files := fdlimit.New(16) // four are held back, one is each table's own
	now := time.Now()
	var dropped []string
	table := func() *sessions[string] {
		return newSessions(time.Minute, 100, files.Share(), func(v string) { dropped = append(dropped, v) })
	}
	greedy, other := table(), table()
	for i := range 20 {
		greedy.open(strconv.Itoa(i), strconv.Itoa(i), now.Add(time.Duration(i)))
	}
	if len(greedy.byKey) != 11 || len(dropped) != 9 || dropped[0] != "0" {
		t.Errorf("%d transfers are open, dropped are %v", len(greedy.byKey), dropped)
	}
	dropped = nil
	other.open("a", "a", now)
	other.open("b", "b", now)
	if diff := cmp.Diff([]string{"a"}, dropped); diff != "" {
		t.Errorf("the other table dropped (-want +have):\n%s", diff)
	}
	greedy.close()
	if _, err := other.end("b"); err != nil {
		t.Error(err)
	}
	dropped = nil
	for i := range 11 {
		other.open(strconv.Itoa(i), strconv.Itoa(i), now)
	}
	if len(dropped) > 0 {
		t.Errorf("files that were given back are missing: dropped %v", dropped)
	}
}

func TestHistory(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "history")
	h := newHistory(dir, zap.NewNop())
	now := time.Now()
	for i, id := range []string{"a", "b", "c", "d", "e", "f"} {
		entry := &storm.LSTopoHistory{TopologyID: id, TimeStamp: now.Unix() - int64(600-100*i), Users: []string{}, Groups: []string{}}
		if err := h.add(entry); err != nil {
			t.Fatal(err)
		}
	}
	if err := h.Expire(450*time.Second, now); err != nil {
		t.Fatal(err)
	}
	again := newHistory(dir, zap.NewNop())
	if err := again.load(); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"c", "d", "e", "f"}, idsOf(again)); diff != "" {
		t.Errorf("history (-want +have):\n%s", diff)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the directory is %v, %v", info, err)
	}
}

func TestDamagedHistory(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "history")
	h := newHistory(dir, zap.NewNop())
	for _, id := range []string{"a", "b"} {
		if err := h.add(&storm.LSTopoHistory{TopologyID: id, TimeStamp: 1, Users: []string{}, Groups: []string{}}); err != nil {
			t.Fatal(err)
		}
	}
	marks, err := filepath.Glob(filepath.Join(dir, "*"+localstate.VersionSuffix))
	if err != nil || len(marks) != 2 {
		t.Fatalf("%v, %v", marks, err)
	}
	damage := func(mark string, content ...byte) {
		if err := os.WriteFile(strings.TrimSuffix(mark, localstate.VersionSuffix), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, content := range [][]byte{nil, {1, 2, 3}} {
		damage(slices.Max(marks), content...)
		again := newHistory(dir, zap.NewNop())
		if err := again.load(); err != nil || !slices.Equal(idsOf(again), []string{"a"}) {
			t.Errorf("with a newest file of %d bytes the history is %v, %v", len(content), idsOf(again), err)
		}
	}
	damage(slices.Min(marks), 1, 2, 3)
	again := newHistory(dir, zap.NewNop())
	if err := again.load(); err == nil || !strings.Contains(err.Error(), dir+"-unreadable-") {
		t.Errorf("a damaged history was read: %v, %v", idsOf(again), err)
	}
	if err := again.add(&storm.LSTopoHistory{TopologyID: "c", TimeStamp: 1, Users: []string{}, Groups: []string{}}); err != nil {
		t.Errorf("no new history is begun: %v", err)
	}
}

func TestInboxIsCleaned(t *testing.T) {
	t.Parallel()
	box := inbox{dir: filepath.Join(t.TempDir(), "inbox")}
	if n, err := box.Clean(time.Hour, time.Now()); n != 0 || err != nil {
		t.Errorf("cleaning no inbox says %d, %v", n, err)
	}
	file, err := box.create("")
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(file.Name())
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("an uploaded file has the mode %v, %v", info.Mode(), err)
	}
	if n, err := box.Clean(time.Hour, time.Now()); n != 0 || err != nil {
		t.Errorf("a new file went: %d, %v", n, err)
	}
	if n, err := box.Clean(time.Hour, time.Now().Add(2*time.Hour)); n != 1 || err != nil {
		t.Errorf("an old file stayed: %d, %v", n, err)
	}
}

func TestSavedConf(t *testing.T) {
	t.Parallel()
	nimbus := config.Conf{
		"storm.local.hostname": "nimbus-host", "storm.zookeeper.superACL": nil, "a.key": "of nimbus", "topology.workers": int64(1),
		"storm.workers.artifacts.dir": "of nimbus",
	}
	submitted := config.Conf{
		"storm.local.hostname": "mine", "storm.zookeeper.superACL": "mine", "storm.zookeeper.topology.auth.scheme": "digest",
		"storm.zookeeper.topology.auth.payload": "p", "topology.submitter.user": "root", "topology.classpath.beginning": "/x",
		"storm.workers.artifacts.dir": "mine", "storm.id": "mine", "topology.workers": nil, "own": "x",
	}
	topo := &storm.StormTopology{}
	saved, err := savedConf(nimbus, submitted, topo, submission{id: "wc-1-2", name: "wc", owner: "me"})
	if err != nil {
		t.Fatal(err)
	}
	want := config.Conf{
		"storm.zookeeper.superACL": nil, "a.key": "of nimbus", "topology.workers": nil, "storm.workers.artifacts.dir": "of nimbus",
		"topology.submitter.user": "me", "topology.submitter.principal": "", "topology.users": []any{nil}, "storm.id": "wc-1-2",
		"topology.name": "wc", "own": "x",
	}
	for key, value := range want {
		if have, there := saved[key]; !there || cmp.Diff(value, have) != "" {
			t.Errorf("%s is %v, want %v", key, have, value)
		}
	}
	for _, key := range []string{
		"storm.local.hostname", "storm.zookeeper.topology.auth.scheme", "storm.zookeeper.topology.auth.payload", "topology.classpath.beginning",
	} {
		if have, there := saved[key]; there {
			t.Errorf("%s is %v, it should not be there", key, have)
		}
	}
	if submitted["storm.id"] != "mine" || nimbus["storm.local.hostname"] != "nimbus-host" {
		t.Errorf("an argument was changed")
	}
}

// While the cluster state is not loaded, a supervisor that asks must not be told to run nothing.
func TestNoAssignmentsBeforeAnythingIsKnown(t *testing.T) {
	t.Parallel()
	n := New(Config{}, Deps{Cluster: new(cluster.State), Log: zap.NewNop()})
	if set, err := n.GetSupervisorAssignments(t.Context(), "sup-1"); set != nil || err != nil {
		t.Errorf("the answer is %v, %v", set, err)
	}
	if _, err := n.IsTopologyNameAllowed(t.Context(), "wc"); !errors.Is(err, apierr.ErrNotReady) {
		t.Errorf("a name is checked: %v", err)
	}
}

func idsOf(h *history) (ids []string) {
	for _, e := range h.list() {
		ids = append(ids, e.TopologyID)
	}
	return ids
}
