// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file makes ordinary changes to Python topologies: another grouping, and stops while a bolt has a batch.

package goworker

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// changingScript has a spout that emits 20 pairs for each version, a bolt that counts them, and one that stores them in large batches.
const changingScript = `
import sys, gust

def note(component, file, text):
    with open(component.conf["test.out"] + "/" + file, "a") as f:
        f.write(f"{text}\n")

class Pairs(gust.Spout):
    sent = 0
    def next_tuple(self):
        if self.sent < 20:
            self.sent += 1
            self.emit(f"shop {self.sent}", f"item {7 * self.sent}", id=self.sent)
    def ack(self, id):
        note(self, "spout.acks", "ack")

class Count(gust.StatefulBolt):
    def process(self, tup):
        note(self, "counts", self.state.add(tuple(tup)))

class Archive(gust.BatchBolt):
    batch_seconds = 3600
    def process_batch(self, tuples):
        note(self, "batches", len(tuples))

class Last(gust.Bolt):
    def process(self, tup):
        note(self, "seen", "seen")

globals()[sys.argv[1]]().run()
`

// changingFile writes a topology file with these bolts, and returns the arguments that submit it.
func (r *rig) changingFile(bolts string, more ...string) []string {
	dir := r.t.TempDir()
	root, err := testbed.Root()
	resources := filepath.Join(dir, "resources")
	text := "spouts: [{id: pairs, command: python3 all.py Pairs, fields: [shop, item]}]\nbolts: [" + bolts + "]\n"
	testbed.Must(r.t, errors.Join(err, os.CopyFS(filepath.Join(resources, "gust"), os.DirFS(filepath.Join(root, "python", "gust"))),
		os.CopyFS(filepath.Join(resources, "gust_state"), os.DirFS(filepath.Join(root, "python", "gust_state"))),
		os.WriteFile(filepath.Join(resources, "all.py"), []byte(changingScript), 0o600), os.WriteFile(filepath.Join(dir, "t.yaml"), []byte(text), 0o600)))
	return append([]string{"submit", filepath.Join(dir, "t.yaml"), "--name", name, "-c", "test.out=" + r.out, "-c", "gust.update.healthy.secs=1"}, more...)
}

func (r *rig) kill(wait string) {
	r.expect(true, "", "storm", "kill", name, "-w", wait)
	r.await("the topology to end", func() bool {
		list, err := r.gust("storm", "list")
		return err == nil && !strings.Contains(list, name) && len(r.children()) == 0
	})
}

func TestStateFollowsItsGrouping(t *testing.T) {
	r, _ := newRig(t)
	grouped := func(by string, more ...string) []string {
		return r.changingFile("{id: count, command: python3 all.py Count, parallelism: 3, inputs: [{from: pairs, "+by+"}]}", more...)
	}
	round := 0
	countsGoOn := func() {
		t.Helper()
		round++
		r.await("the acks", func() bool { return r.count("ack") == 20*round })
		if counts := r.notes("counts"); !strings.HasSuffix(counts, strings.Repeat(fmt.Sprintln(round), 20)) {
			t.Fatalf("the counts in round %d are %v", round, strings.Fields(counts))
		}
	}
	r.expect(true, "", grouped("fields: [shop, item]")...)
	countsGoOn()
	r.expect(true, "moved to the tasks of its new grouping", grouped("fields: [shop]", "--update")...)
	countsGoOn()
	r.expect(true, "", "rollback", name)
	countsGoOn()
	r.expect(true, "Version 4 of words is running", grouped("fields: [item, shop]", "--update")...)
	countsGoOn()
	r.expect(false, "gust.state.regrouped=count", grouped("grouping: shuffle", "--update")...)

	r.kill("0")
	r.expect(false, "from fields (item, shop) to fields (shop, item)", grouped("fields: [shop, item]")...)
	r.expect(true, "", grouped("fields: [item, shop]")...)
	countsGoOn()

	r.kill("0")
	exports := t.TempDir()
	r.expect(true, "", "state", "export", name, exports)
	regroup := func() {
		r.expect(false, "gust state rescale "+name+" count=3 --fields 'shop,item';", grouped("fields: [shop, item]")...)
		r.expect(true, "to fields (shop, item)", "state", "rescale", name, "count=3", "--fields", "shop,item")
	}
	regroup()
	r.expect(false, "from fields (shop, item) to fields (item, shop)", grouped("fields: [item, shop]")...)
	r.expect(true, "", "state", "import", name, exports, "--force") // That brings back the grouping of the export.
	regroup()
	r.expect(true, "to fields (shop)", "state", "rescale", name, "count=3", "--fields", "shop")
	r.expect(true, "", grouped("fields: [shop]")...)
	countsGoOn()
	r.expect(true, "but a shuffle grouping", grouped("grouping: shuffle", "--update", "-c", "gust.state.regrouped=count")...)
}

// TestEachStopFinishesTheBatch has ackers, so the acks show that the batch was finished by the drain, and not when its process ended.
func TestEachStopFinishesTheBatch(t *testing.T) {
	r, _ := newRig(t)
	const bolts = "{id: archive, command: python3 all.py Archive, inputs: [{from: pairs}]}, {id: last, command: python3 all.py Last, inputs: [{from: pairs}]}"
	r.expect(true, "", r.changingFile(bolts)...)
	for round, stop := range []func(){
		func() { r.expect(true, "", r.changingFile(bolts, "--update", "--no-wait")...) },
		func() { r.expect(true, "", "storm", "rebalance", name, "-w", "5", "-t", `{"test.colour": "red"}`) },
		func() { r.kill("5") },
	} {
		want := 20 * (round + 1)
		r.await("the tuples to be sent", func() bool { return strings.Count(r.notes("seen"), "seen") == want })
		if round == 1 {
			r.await("the update to end", func() bool { return r.newest().Status == "running" })
		}
		stop()
		r.await("the acks", func() bool { return r.count("ack") == want })
	}
}
