// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates a topology whose spout is in one site, and whose stateful bolt is in another.

package federation

import (
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestATopologyOverTwoSitesIsUpdatedFromItsHome(t *testing.T) {
	all := start(t, `gust.topology.sites: {"*": eu, counts: us}`, "eu", "us")
	eu, us, out := all[0], all[1], t.TempDir()
	jar, err := harness.Jar()
	testbed.Must(t, err)
	submit := "storm jar -c gust.topology.update=true " + jar + " org.gust.compat.Updated counted " + out +
		" compat.pause.ms=2 gust.update.healthy.secs=1 topology.state.provider=io.github.guststream.state.KeyValueStateProvider"
	book := func() ledger.Book {
		book, err := ledger.Read(out)
		testbed.Must(t, err)
		return book
	}
	// awaitVersion waits until the bolt of the current version has begun and the spout has more acks. It returns the bolt's states.
	awaitVersion := func() (counts map[string]string) {
		id, err := eu.TopologyID(t.Context(), "counted")
		testbed.Must(t, err)
		before := len(book().Verb("numbers", "acked"))
		poll().Check(t, "the tasks of "+id, func() (bool, error) {
			begun := 0
			counts, begun = book().Counts("counts", id)
			return begun == 2 && len(book().Verb("numbers", "acked")) > before+200, nil
		})
		return counts
	}
	refused := func(s *gustcluster.Site, line, why string) {
		t.Helper()
		poll().Check(t, "a refusal with "+why, func() (bool, error) {
			text, err := try(t, s, line)
			return err != nil && strings.Contains(text, why), nil
		})
	}
	replace := func(line string) {
		t.Helper()
		acked := book().Verb("numbers", "acked")
		t.Log(command(t, eu, line))
		counts := awaitVersion()
		for _, line := range acked {
			if counts[line.Cells[0]] == "" {
				t.Fatalf("the acked number %s is missing", line.Cells[0])
			}
		}
		for _, line := range book().Verb("numbers", "open") { // All numbers before a spout's first were acked at the border.
			if first := line.Cells[0]; first != "0" && counts[previous(t, first)] == "" {
				t.Fatalf("the number before %s was lost in a buffer", first)
			}
		}
	}

	command(t, eu, submit)
	awaitVersion()
	refused(eu, "state get counted 1 --component counts", "site us runs counts")
	replace(submit + " topology.acker.executors=2")
	refused(us, "rollback counted --dry-run", "only from its home, eu")
	us.Daemon(gustcluster.Gateway).Kill()
	refused(eu, "rollback counted --dry-run", "site us is unreachable")
	testbed.Must(t, us.StartDaemon(t.Context(), gustcluster.Gateway))
	poll().Check(t, "the member to be back", func() (bool, error) {
		_, err := try(t, eu, "rollback counted --dry-run")
		return err == nil, nil
	})
	replace("rollback counted")
	t.Log(command(t, eu, "events"))

	// Only the member's worker dies, so acked tuples wait for it.
	text, err := try(t, eu, submit+" compat.broken=true compat.tasks=3 gust.update.healthy.secs=10")
	if t.Log(text); err == nil || !strings.Contains(text, "has failed") || !strings.Contains(text, "in site us, its worker on") {
		t.Fatalf("a version that cannot start in the member: %v", err)
	}
	awaitText(t, eu, "events", "a rollback to version 3, by nimbus, is healthy")
	replace(submit)
}

func TestAVersionThatFailsTheTuplesOfAnotherSiteHasFailed(t *testing.T) {
	eu := start(t, `gust.topology.sites: {"*": eu, counts: us}`, "eu", "us")[0]
	jar, err := harness.Jar()
	testbed.Must(t, err)
	out := t.TempDir()
	submit := "storm jar -c gust.topology.update=true " + jar + " org.gust.compat.Updated counted " + out + " compat.pause.ms=2 gust.update.rollback=false"
	command(t, eu, submit)
	poll().Check(t, "the first acks", func() (bool, error) {
		book, err := ledger.Read(out)
		return len(book.Verb("numbers", "acked")) > 0 && len(book.Verb("counts", "has")) == 2, err
	})
	text, err := try(t, eu, submit+" compat.failing=true")
	if t.Log(text); err == nil || !strings.Contains(text, "in site us, the bolt counts fails more tuples than it acks") {
		t.Fatal(err)
	}
}

func previous(t *testing.T, number string) string {
	t.Helper()
	n, err := strconv.Atoi(number)
	testbed.Must(t, err)
	return strconv.Itoa(n - 1)
}
