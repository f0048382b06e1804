// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs a daemon of a site twice, on two loopback addresses and with two directories.

package federation

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

const bothHosts = `["127.0.0.1", "127.0.0.2"]`

func hostOf(i int) string { return []string{"127.0.0.1", "127.0.0.2"}[i] }

// editConf copies a storm.yaml, possibly onto itself. Each of the lines replaces the one with the same key.
func editConf(t *testing.T, from, to string, lines ...string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(from, "storm.yaml"))
	testbed.Must(t, err, os.MkdirAll(to, 0o755))
	kept := slices.DeleteFunc(strings.Split(string(text), "\n"), func(old string) bool {
		key, _, _ := strings.Cut(old, ":")
		return slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, key+":") })
	})
	testbed.Must(t, os.WriteFile(filepath.Join(to, "storm.yaml"), []byte(strings.Join(append(kept, lines...), "\n")+"\n"), 0o600))
}

func confOf(s *gustcluster.Site, daemon string) string { return filepath.Join(s.Dir, "confs", daemon) }

// pair is two processes of one daemon. The first has the directory of the site's own daemon, which it replaces.
type pair struct {
	site      *gustcluster.Site
	daemon    string
	processes [2]*testbed.Process
}

func startPair(t *testing.T, s *gustcluster.Site, daemon string, lines ...string) *pair {
	t.Helper()
	s.Daemon(daemon).Stop()
	p := &pair{site: s, daemon: daemon}
	t.Cleanup(func() {
		for i, process := range p.processes {
			if process == nil {
				continue
			}
			if process.Kill(); t.Failed() {
				t.Log(p.dir(i), testbed.Tail(filepath.Join(p.dir(i), "out")))
			}
		}
	})
	for i, local := range []string{s.LocalDir(daemon), filepath.Join(p.dir(1), "local")} {
		editConf(t, confOf(s, daemon), p.dir(i), append(slices.Clone(lines),
			"storm.local.hostname: "+hostOf(i), "storm.local.dir: "+local, "storm.log.dir: "+filepath.Join(p.dir(i), "logs"))...)
		p.start(t, i)
	}
	return p
}

func (p *pair) dir(i int) string { return filepath.Join(p.site.Dir, p.daemon+"-"+hostOf(i)) }

func (p *pair) start(t *testing.T, i int) {
	t.Helper()
	home := testbed.Need(t, testbed.Home)
	var err error
	p.processes[i], err = testbed.Start(testbed.Command{
		Name: p.daemon, Log: filepath.Join(p.dir(i), "out"), Env: []string{"STORM_HOME=" + home, "STORM_CONF_DIR=" + p.dir(i)},
		Argv: []string{p.site.Binary, p.daemon, "--bind", hostOf(i)},
	})
	testbed.Must(t, err)
}

// buildCounting builds the Go program with a spout and the stateful bolt "linked".
func buildCounting(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "counting")
	harness.Build(t, program, "../goworker/counting")
	return program
}

// countingConf places that bolt in us.
const countingConf = "gust.topology.sites: {linked: us}\ntopology.tick.tuple.freq.secs: 1\ntopology.message.timeout.secs: 10"

// submitCounting submits that program, and returns the directory of its notes and the result of counter.
func submitCounting(t *testing.T, home *gustcluster.Site, program string) (out string, counts func()) {
	t.Helper()
	out = t.TempDir()
	command(t, home, "submit "+program+" -c test.out="+out)
	return out, counter(t, filepath.Join(out, "linked"), func() int {
		notes, _ := os.ReadFile(filepath.Join(out, "spout.notes"))
		return bytes.Count(notes, []byte("ack"))
	})
}
