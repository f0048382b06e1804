// SPDX-License-Identifier: Apache-2.0

package onebinary

import (
	"os"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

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
	demo.Stop()
	if said := demo.Output(); !strings.Contains(said, "The demo has ended") || !strings.Contains(said, "all words") {
		t.Errorf("the demo said:\n%s", said)
	}
	if left := u.files(); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}
