// SPDX-License-Identifier: Apache-2.0

package onebinary

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// maxUncommitted is the number of words in the longest sentences that the demo can have pending.
const maxUncommitted = 120 * 8

func TestDemoWithoutArguments(t *testing.T) {
	t.Parallel()
	testbed.NeedJava(t)
	testbed.JVMs(t, 2)
	u := newUser(t).withBinary().withHome()
	u.offline = true
	// The installation's storm.yaml is that of a real cluster, which gust dev would refuse.
	testbed.Must(t, os.WriteFile(u.path("gust/storm/conf/storm.yaml"), []byte("storm.scheduler: com.example.Own\n"), 0o644))
	demo := u.start("gust", "demo")
	u.await(demo, "The first tuple was acked")
	u.await(demo, "\nwind ") // The first table may count only the first sentence.
	u.await(demo, "The new worker's first total")
	if topologies := fetchTopologies(t, demo); !strings.Contains(topologies, `"name":"demo"`) {
		t.Errorf("the web UI lists %s", topologies)
	}
	demo.Stop()
	var before, after int
	totals := regexp.MustCompile(`at (\d+) words. The new worker's first total was (\d+)`).FindStringSubmatch(demo.Output())
	if _, err := fmt.Sscan(totals[1]+" "+totals[2], &before, &after); err != nil || before == 0 || after < before-maxUncommitted {
		t.Errorf("the counts did not go on: %s (%v)", totals[0], err)
	}
	if said := demo.Output(); !strings.Contains(said, "The demo has ended") || !strings.Contains(said, "all words") {
		t.Errorf("the demo said:\n%s", said)
	}
	if left := u.files(); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestDemoOfRegionsRefusesOtherTopologies(t *testing.T) {
	t.Parallel()
	u := newUser(t).withBinary()
	u.offline = true
	for _, flags := range []string{"--sites 3", "--jar words.jar --main Words"} {
		status, said := u.run(strings.Fields("gust demo --regions " + flags)...)
		if status == 0 || !strings.Contains(said, "takes neither --jar nor --sites") {
			t.Errorf("--regions %s: status %d, want a refusal that names the flags:\n%s", flags, status, said)
		}
	}
}

// fetchTopologies returns the list of topologies from the web UI that a running demo has named.
func fetchTopologies(t *testing.T, demo *testbed.Process) string {
	t.Helper()
	page := regexp.MustCompile(`The web UI (?:of \w+ )?is at (\S+)\n`).FindStringSubmatch(demo.Output())
	if page == nil {
		t.Fatalf("the demo names no web UI:\n%s", demo.Output())
	}
	const fetch = "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1]).read().decode())"
	network := fmt.Sprintf("--net=/proc/%d/ns/net", demo.PID()) // The demo has a network of its own.
	client := exec.CommandContext(t.Context(), "nsenter", network, "env", "no_proxy=*", "python3", "-c", fetch, page[1]+"/api/v1/topology/summary")
	topologies, err := client.Output()
	testbed.Must(t, err)
	return string(topologies)
}
