// SPDX-License-Identifier: Apache-2.0

package onebinary

import (
	"fmt"
	"os"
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
	must(t, os.WriteFile(u.path("gust/storm/conf/storm.yaml"), []byte("storm.scheduler: com.example.Own\n"), 0o644))
	demo := u.start("gust", "demo")
	u.await(demo, "The first tuple was acked")
	u.await(demo, "\nwind ") // The first table may count only the first sentence.
	u.await(demo, "The new worker's first total")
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
