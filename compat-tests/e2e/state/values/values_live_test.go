// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the topologies of testdata/Channels.java through a crash, and through an upgrade from the last release.

//testrun:divide

package values

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

const channels = 8

type sales struct {
	t        *testing.T
	site     *gustcluster.Site
	jar, out string
	rounds   int
}

func startSales(t *testing.T, binary, jar string) *sales {
	t.Helper()
	memory, err := os.MkdirTemp("/dev/shm", "gust-values-") //nolint:usetesting // It must be on a tmpfs.
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, os.RemoveAll(memory)) })
	site := gustcluster.Prepare(t, gustcluster.Options{
		Dir: t.TempDir(), Binary: binary, JVMs: 2, Slots: 4, Supervisors: map[string]string{"one": "localhost"},
		MoreOf: map[string][]string{"one": {"gust.state.dir: " + memory}},
		More: []string{
			"topology.state.provider: io.github.guststream.state.KeyValueStateProvider", "gust.worker.cds.enabled: false", "gust.update.healthy.secs: 1",
			"gust.update.drain.secs: 3",
		},
	})
	t.Cleanup(func() { testbed.Must(t, site.Stop()) })
	t.Cleanup(func() { showLogs(t, site) })
	testbed.Must(t, site.Start(t.Context()))
	return &sales{t: t, site: site, jar: jar, out: t.TempDir()}
}

// showLogs logs what gust's classes have said in the workers of a failed test.
func showLogs(t *testing.T, site *gustcluster.Site) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(site.Dir, "logs", "*", "workers-artifacts", "*", "*", "worker.log")) // The pattern is valid.
	for i := 0; i < len(files) && t.Failed(); i++ {
		text, err := os.ReadFile(files[i])
		t.Log(files[i], err, strings.Join(regexp.MustCompile(`.*(i\.g\.g\.|guststream.*: |\[ERROR\]).{0,400}`).FindAllString(string(text), 60), "\n"))
	}
}

func (s *sales) gust(args ...string) string {
	s.t.Helper()
	return run(s.t, []string{"STORM_CONF_DIR=" + filepath.Join(s.site.Dir, "conf"), "STORM_HOME=" + testbed.Need(s.t, testbed.Home)}, s.site.Binary, args...)
}

func (s *sales) submit(bolts string, conf ...string) {
	s.t.Helper()
	args := []string{"storm", "jar", "-c", "gust.state.fields=auto"}
	if bolts == "trident" {
		args[3] = "gust.state.trident=true"
	}
	for _, entry := range conf {
		args = append(args, "-c", entry)
	}
	s.gust(append(args, s.jar, "Channels", "sales", s.out, bolts)...)
}

// round has each constant emitted once more, and returns the counts that differ from the number of rounds, by their files.
func (s *sales) round(bolts string) map[string]string {
	s.t.Helper()
	s.rounds++
	round := filepath.Join(s.out, "round")
	testbed.Must(s.t, os.WriteFile(round, nil, 0o600))
	testbed.Until(s.t, "the acks of a round", func() bool {
		_, err := os.Stat(round)
		return err != nil
	})
	counts := map[string]string{}
	for bolt := range strings.SplitSeq(bolts, ",") {
		files, err := filepath.Glob(filepath.Join(s.out, bolt+"-*"))
		if err != nil || len(files) != channels {
			s.t.Fatalf("the bolt %s has written %q: %v", bolt, files, err)
		}
		for _, file := range files {
			count, err := os.ReadFile(file)
			testbed.Must(s.t, err)
			counts[filepath.Base(file)] = string(count)
		}
	}
	maps.DeleteFunc(counts, func(_, count string) bool { return count == strconv.Itoa(s.rounds) })
	return counts
}

func (s *sales) expectRound(bolts string) {
	s.t.Helper()
	if wrong := s.round(bolts); len(wrong) > 0 {
		s.t.Fatalf("after %d rounds, these counts are wrong: %v\n%s", s.rounds, wrong, s.gust("topology", "sales"))
	}
}

func (s *sales) crash() {
	s.t.Helper()
	workers, err := s.site.Workers()
	testbed.Must(s.t, err)
	for _, w := range workers {
		testbed.Must(s.t, w.Kill())
	}
	testbed.Until(s.t, "the end of the workers", func() bool {
		now, err := s.site.Workers()
		return err == nil && !slices.ContainsFunc(now, func(w gustcluster.Worker) bool { return slices.Contains(workers, w) })
	})
}

func (s *sales) expectToSurvive(bolts string, conf ...string) {
	s.t.Helper()
	s.submit(bolts, conf...)
	s.expectRound(bolts)
	s.expectRound(bolts)
	s.crash()
	s.expectRound(bolts)
}

func TestCountsByAnEnumGoOnAfterACrash(t *testing.T) {
	jar := buildJar(t)
	for name, c := range map[string]struct{ bolts, conf string }{
		"TwoWorkers":   {"fields,records,provider", "topology.workers=2"},
		"StormsWorker": {"fields,records,provider", "gust.worker.java.fast=false"},
		"Trident":      {"trident", "topology.workers=1"},
	} {
		t.Run(name, func(t *testing.T) { startSales(t, testbed.Gust(t), jar).expectToSurvive(c.bolts, c.conf) })
	}
}

func TestBoltsInKotlinAndScalaGoOnAfterACrash(t *testing.T) {
	startSales(t, testbed.Gust(t), buildJar(t, kotlin, scala)).expectToSurvive("KotlinShelves,KotlinBaskets,ScalaAisles,ScalaLists")
}

// upgraded runs a round on the last release, and then replaces the daemons. That release's workers go on.
func upgraded(t *testing.T, bolts string) *sales {
	t.Helper()
	testbed.UseStorm2(t)
	s := startSales(t, testbed.Need(t, testbed.Released), buildJar(t))
	s.submit(bolts)
	s.expectRound(bolts)
	s.site.Binary = testbed.Gust(t)
	for _, daemon := range []string{gustcluster.Nimbus, "one"} {
		s.site.Daemon(daemon).Stop()
		testbed.Must(t, s.site.StartDaemon(t.Context(), daemon))
	}
	s.expectRound(bolts)
	return s
}

func TestAnUpdateMovesTheEnumKeysOfTheLastRelease(t *testing.T) {
	const bolts = "fields,provider"
	s := upgraded(t, bolts)
	s.submit(bolts, "gust.topology.update=true")
	s.expectRound(bolts)
	s.crash()
	s.expectRound(bolts)
	if listed := s.gust("state", "ls"); strings.Contains(listed, "gap") {
		t.Errorf("there is a gap:\n%s", listed)
	}
}

func (s *sales) resubmit(bolts string) {
	s.t.Helper()
	s.gust("storm", "kill", "sales", "-w", "0")
	testbed.Until(s.t, "the end of the topology", func() bool {
		workers, err := s.site.Workers()
		return err == nil && len(workers) == 0 && !strings.Contains(s.gust("storm", "list"), "sales")
	})
	s.submit(bolts)
}

func TestASubmitMovesTheEnumKeysOfTrident(t *testing.T) {
	s := upgraded(t, "trident")
	s.resubmit("trident")
	s.expectRound("trident")
}

func TestKeysThatCannotMoveLeaveAGap(t *testing.T) {
	s := upgraded(t, "records")
	s.resubmit("records")
	s.round("records")
	testbed.Until(t, "the gap", func() bool { return strings.Contains(s.gust("state", "ls"), "hash codes of an earlier JVM") })
}
