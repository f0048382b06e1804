// SPDX-License-Identifier: Apache-2.0

//go:build live

package goworker

// This file rebalances Go workers that run in control groups, which are children of the test's own.

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// groupOf returns the directory of a process's version 1 group.
func groupOf(t *testing.T, pid int, controller string) string {
	t.Helper()
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cgroup")
	found := regexp.MustCompile(`(?m)^\d+:(?:\w+,)*` + controller + `(?:,\w+)*:(.*)$`).FindSubmatch(text)
	if found == nil {
		t.Fatalf("process %d has no version 1 group for %s: %s, %v", pid, controller, text, err)
	}
	return filepath.Join("/sys/fs/cgroup", controller, string(found[1]))
}

// limitedConf returns the name of a parent group that is removed after the test, and the lines that put workers below it.
func limitedConf(t *testing.T) (root string, lines []string) {
	t.Helper()
	root = "gust-test-" + rand.Text()
	t.Cleanup(func() {
		for _, controller := range []string{"cpu", "memory"} {
			parent := filepath.Join(groupOf(t, os.Getpid(), controller), root)
			groups, _ := filepath.Glob(parent + "/*-*-*")
			for _, dir := range append(groups, parent) {
				testbed.Must(t, os.Remove(dir))
			}
		}
	})
	return root, []string{"storm.resource.isolation.plugin.enable: true", "storm.cgroup.memory.enforcement.enable: true", "storm.supervisor.cgroup.rootdir: " + root}
}

func TestARebalanceOfLimitedWorkersLosesNothing(t *testing.T) {
	root, lines := limitedConf(t)
	r, _ := newSiteRig(t, lines...)
	r.submit(map[string]any{"topology.workers": 3, "topology.acker.executors": 1})
	r.goesOn()
	before := r.workers()
	var groups []string
	for _, pid := range slices.Concat(before, r.children()) {
		if group := groupOf(t, pid, "memory"); !slices.Contains(groups, group) && strings.Contains(group, root) {
			groups = append(groups, group)
		} else if !strings.Contains(group, root) {
			t.Errorf("process %d is in %s", pid, group)
		}
	}
	if len(before) != 3 || len(groups) != 3 {
		t.Fatalf("the workers %v and their children are in %v", before, groups)
	}
	rebalance := func(options *storm.RebalanceOptions) (stayed int) {
		t.Helper()
		before, failed := r.workers(), r.count("fail")
		testbed.Must(t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Rebalance(ctx, name, options) }))
		r.await("the end of the rebalance", func() bool { return r.summary().Status == "ACTIVE" })
		r.goesOn()
		if now := r.count("fail"); now != failed {
			t.Errorf("%d tuples have failed", now-failed)
		}
		return len(slices.DeleteFunc(r.workers(), func(pid int) bool { return !slices.Contains(before, pid) }))
	}
	if stayed := rebalance(&storm.RebalanceOptions{WaitSecs: new(int32(3)), NumWorkers: new(int32(4))}); stayed != 2 {
		t.Errorf("%d workers have stayed when a fourth came", stayed)
	}
	if stayed := rebalance(&storm.RebalanceOptions{WaitSecs: new(int32(3)), TopologyConfOverrides: new(`{"changed": true}`)}); stayed != 0 {
		t.Errorf("%d workers still have the old conf", stayed)
	}
	r.killTopology()
	r.await("the groups to be removed", func() bool {
		left, _ := filepath.Glob(filepath.Dir(groups[0]) + "/*-*-*")
		return len(left) == 0
	})
}
