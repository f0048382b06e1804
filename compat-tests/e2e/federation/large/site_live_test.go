// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file starts a site in its network namespace, and does what its operator would.

package large

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

const supervisor = "supervisor"

// equipment is what a site has besides a ZooKeeper server, a Nimbus, a supervisor and a gateway.
type equipment struct {
	// standby gives it a second gateway, and power a disk that can lose its power.
	standby, power bool
}

type site struct {
	*rig.Cluster
	equipment
	t      *testing.T
	name   string
	public [2]string
	store  *sitestore.Store
}

// startSite starts all daemons except the gateways. With go test -artifacts, their logs stay.
func startSite(t *testing.T, wan *netns.WAN, name string, has equipment) *site {
	t.Helper()
	s := &site{equipment: has, t: t, name: name, public: wan.Public(name)}
	dir := filepath.Join(t.ArtifactDir(), name)
	testbed.Must(t, sites.NewIdentity(dir, name))
	certificate, key := sites.Files(dir, name)
	more := []string{"gust.site.name: " + name, "gust.site.certificate: " + certificate, "gust.site.key: " + key}
	if has.standby {
		more = append(more, fmt.Sprintf("gust.gateway.hosts: [%s, %s]", s.public[0], s.public[1]))
	}
	s.Cluster = rig.Start(t, rig.Options{Supervisors: []string{supervisor}, Power: has.power, More: more, Adjust: func(o *gustcluster.Options) {
		o.Dir = dir
		// Over a hundred processes share the machine. Each would otherwise wake a second thread to look for work at every event.
		o.Env = append(o.Env, "GOMAXPROCS=1")
		o.Center = wan.Hosts[name]
		o.Supervisors[supervisor] = o.Center
		o.Under = map[string][]string{}
		for _, daemon := range append(s.gateways(), gustcluster.ZooKeeper, gustcluster.Nimbus, supervisor) {
			o.Under[daemon] = wan.Enter(name)
			if has.power {
				o.Local[daemon] = filepath.Join(filepath.Dir(o.Local[gustcluster.Nimbus]), daemon)
			}
		}
	}})
	state, err := s.State(t.Context())
	testbed.Must(t, err)
	t.Cleanup(state.Close)
	s.store = sitestore.New(state)
	return s
}

// gateways returns the names of the gateways' daemons, in the order of the site's public addresses.
func (s *site) gateways() []string {
	if s.standby {
		return []string{gustcluster.Gateway, "standby"}
	}
	return []string{gustcluster.Gateway}
}

func (s *site) startGateway(i int) {
	s.t.Helper()
	argv := []string{s.Binary, gustcluster.Gateway}
	if s.standby {
		argv = append(argv, "--bind", s.public[i])
	}
	daemon := s.gateways()[i]
	testbed.Must(s.t, s.WriteConfOf(daemon))
	_, err := s.LaunchCommand(daemon, argv)
	testbed.Must(s.t, err)
}

func (s *site) startGateways() {
	s.t.Helper()
	for i := range s.gateways() {
		s.startGateway(i)
	}
}

func (s *site) gust(args ...string) string {
	s.t.Helper()
	out, err := try(s.t, s.Site, nil, args...)
	testbed.Must(s.t, err)
	return out
}

// awaitText waits until a command prints a text.
func (s *site) awaitText(text string, args ...string) {
	s.t.Helper()
	eventually(s.t, fmt.Sprintf("%v in %s to print %q", args, s.name, text), func() error {
		out, err := try(s.t, s.Site, nil, args...)
		if err == nil && !strings.Contains(out, text) {
			err = fmt.Errorf("it prints:\n%s", out)
		}
		return err
	})
}

// awaitReport waits for a report that was written after since and passes a check, and returns it.
func (s *site) awaitReport(what string, since time.Time, check func(sitestore.Report) error) (report sitestore.Report) {
	s.t.Helper()
	eventually(s.t, s.name+" to report "+what, func() (err error) {
		ctx, cancel := context.WithTimeout(s.t.Context(), sites.Patience)
		defer cancel()
		if report, err = s.store.Report(ctx); err != nil {
			return err
		}
		if report.Time < since.UnixMilli() {
			return fmt.Errorf("its last report is of %v", time.UnixMilli(report.Time))
		}
		return check(report)
	})
	return report
}

// peerIn returns the zero value for a site that is not a peer.
func peerIn(report sitestore.Report, name string) sites.Status {
	if i := slices.IndexFunc(report.Peers, func(p sites.Status) bool { return p.Name == name }); i >= 0 {
		return report.Peers[i]
	}
	return sites.Status{}
}

// accept accepts the key of a peer as soon as that has been introduced.
func (s *site) accept(peer *site) {
	s.t.Helper()
	report := peer.awaitReport("anything", time.Time{}, func(sitestore.Report) error { return nil })
	eventually(s.t, s.name+" to know "+peer.name, func() error {
		_, err := try(s.t, s.Site, nil, "site", "accept", peer.name, report.Fingerprint)
		return err
	})
}

func (s *site) grant(peer string, may sites.Grant) {
	s.t.Helper()
	s.gust("site", "grant", peer, string(may))
}

// joinThrough runs the two commands of a join, each with the given flags.
func (s *site) joinThrough(inviter *site, flags ...string) {
	s.t.Helper()
	run := func(in *site, args ...string) string {
		in.awaitReport("anything", time.Now().Add(-2*sitestore.ReportInterval), func(sitestore.Report) error { return nil })
		if !in.standby { // A site with a standby lists its public addresses in storm.yaml.
			args = append(args, "--address", in.public[0]+":6629")
		}
		return in.gust(append(args, flags...)...)
	}
	run(s, "site", "join", strings.TrimSpace(run(inviter, "site", "invite")))
}

// awaitStandby waits until the standby gateway is in sync, and returns the index of the active one.
func (s *site) awaitStandby() int {
	s.t.Helper()
	report := s.awaitReport("a standby in sync", time.Now(), func(r sitestore.Report) error {
		if !slices.ContainsFunc(r.Gateways, func(g sitestore.GatewayStatus) bool { return g.InSync }) {
			return fmt.Errorf("its gateways are %+v", r.Gateways)
		}
		return nil
	})
	active := slices.IndexFunc(report.Gateways, func(g sitestore.GatewayStatus) bool { return g.Role == "active" })
	return slices.Index(s.public[:], report.Gateways[active].Host)
}

// loseGateway kills a gateway, and deletes its disk.
func (s *site) loseGateway(i int) {
	s.t.Helper()
	daemon := s.gateways()[i]
	testbed.Must(s.t, s.Site.Kill(daemon), os.RemoveAll(s.LocalDir(daemon)))
}

// describe returns what an operator would look at. It also works in a cleanup function.
func (s *site) describe() (text string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.t.Context()), sites.Patience)
	defer cancel()
	for _, args := range [][]string{{"site", "ls"}, {"top"}} {
		cmd := exec.CommandContext(ctx, testbed.Gust(s.t), args...)
		cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+s.ClientConf())
		out, _ := cmd.CombinedOutput() // The output has the error.
		text += string(out)
	}
	return text
}
