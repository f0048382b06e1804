// SPDX-License-Identifier: Apache-2.0

// This file has two users, known by their certificates, keep states in Go workers of one machine.

package state

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// hush is a secret of the daemons, in their conf and in their environment.
const hush = "hush-hush"

// shared are machines whose workers run as nobody or daemon.
type shared struct {
	*machines
	keys string // the folder of a PEM file for each name
}

func noFault(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func newShared(t *testing.T, more []string, names ...string) *shared {
	t.Helper()
	testbed.NeedRoot(t, "to run programs as other users")
	keys, dir := t.TempDir(), testbed.OpenDir(t)
	var trusted []byte
	for _, name := range []string{"nimbus", "user-nobody", "user-daemon", "user-root", "user-unknown"} {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		noFault(t, err)
		template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
		template.DNSNames = []string{"localhost"}
		template.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		private, err2 := x509.MarshalPKCS8PrivateKey(key)
		certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
		both := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), certificate...)
		noFault(t, err, err2, os.WriteFile(filepath.Join(keys, name+".pem"), both, 0o600))
		trusted = append(trusted, certificate...)
	}
	ports, err := testbed.Ports(1)
	noFault(t, err, os.WriteFile(keys+"/all.pem", trusted, 0o600))
	t.Setenv("VAULT", hush)
	defer syscall.Umask(syscall.Umask(0o022)) // for the site's folders
	s := &shared{keys: keys, machines: newMachinesIn(t, dir, nil, append(more,
		"supervisor.run.worker.as.user: true", "gust.supervisor.worker.users: [nobody, daemon]", "gust.nimbus.detection.timeout.secs: 120",
		"storm.principal.tolocal: org.apache.storm.security.auth.X509CertPrincipalToLocal", "x509.cert.principal.to.local.regex: ^user-(.+)$",
		fmt.Sprint("nimbus.thrift.tls.port: ", ports[0]), "nimbus.thrift.tls.server.keystore.path: "+keys+"/nimbus.pem",
		"nimbus.thrift.tls.server.truststore.path: "+keys+"/all.pem", "nimbus.thrift.tls.server.truststore.password: "+hush,
	), names...)}
	ctx, cancel := context.WithTimeout(s.ctx, 200*time.Second)
	s.ctx = ctx
	t.Cleanup(func() {
		cancel()
		daemons, _ := filepath.Glob(dir + "/*.out")
		workers, _ := filepath.Glob(dir + "/logs/*/*/*/*/worker.log*")
		for _, log := range append(daemons, workers...) {
			if t.Failed() {
				t.Log(log, "\n", testbed.Tail(log))
			}
		}
	})
	return s
}

func (s *shared) user(name string) *osuser.Account {
	s.t.Helper()
	user, err := osuser.Lookup(name)
	noFault(s.t, err)
	return user
}

// runsAs says whether a process has all ids of a user.
func (s *shared) runsAs(pid int, name string) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	user := s.user(name)
	return strings.Contains(string(status), fmt.Sprintf("Uid:\t%[1]d\t%[1]d\t%[1]d\t%[1]d\nGid:\t%[2]d\t%[2]d\t%[2]d\t%[2]d\n", user.UID, user.GID))
}

func (s *shared) logs(w gustcluster.Worker) string {
	return filepath.Join(s.site.Dir, "logs", w.Supervisor, "workers-artifacts", w.Topology, strconv.Itoa(w.Port))
}

// apart sees that a worker is its owner's, has no secret of the daemons, and that the other user can open none of its files.
func (s *shared) apart(w gustcluster.Worker, owner, other string) {
	s.t.Helper()
	if !s.runsAs(w.PID, owner) {
		s.t.Errorf("%+v does not run as %s", w, owner)
	}
	layout := localstate.Layout{Local: w.Local}
	conf, err := localstate.ReadConf(layout.Topology(w.Topology))
	environ, err2 := os.ReadFile(fmt.Sprintf("/proc/%d/environ", w.PID))
	noFault(s.t, err, err2)
	told, _ := os.ReadFile(layout.GoWorker(w.ID)) // a Java worker has none
	for i, text := range []string{fmt.Sprint(conf), string(environ), string(told)} {
		if strings.Contains(text, hush) {
			s.t.Errorf("the secret is in the worker's %s", []string{"topology", "environment", "conf"}[i])
		}
	}
	for _, dir := range []string{
		layout.Worker(w.ID), layout.Topology(w.Topology), layout.UserFiles(owner), layout.State(), s.logs(w), w.Local + "/state", s.memory(w.Supervisor),
	} {
		noFault(s.t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.Type() == fs.ModeSocket {
				return err
			}
			if s.open(other, path, os.O_RDONLY) == nil {
				s.t.Errorf("%s can read %s", other, path)
			}
			return nil
		}))
	}
	if err := s.open(owner, layout.Topology(w.Topology)+"/trap", os.O_CREATE); !errors.Is(err, fs.ErrPermission) {
		s.t.Errorf("%s writes where root does: %v", owner, err)
	}
}

func (s *shared) open(user, path string, flag int) error {
	return s.user(user).Do(func() error {
		f, err := os.OpenFile(path, flag, 0o600)
		if err != nil {
			return err
		}
		return f.Close()
	})
}

// dumpThreads asks for a worker's threads and waits for them.
func (s *shared) dumpThreads(w gustcluster.Worker) {
	s.t.Helper()
	s.await("a dump of threads", func() bool {
		// Again and again: one for a worker that is not known to run yet is dropped.
		noFault(s.t, s.site.Ask(s.ctx, func(ctx context.Context, n *leader.Nimbus) error {
			return n.SetWorkerProfiler(ctx, w.Topology, &storm.ProfileRequest{
				NodeInfo: &storm.NodeInfo{Node: "localhost", Port: []int64{int64(w.Port)}}, Action: storm.ProfileAction_JSTACK_DUMP, TimeStamp: new(int64(1)),
			})
		}))
		dumps, _ := filepath.Glob(s.logs(w) + "/jstack-*.txt")
		return len(dumps) > 0
	})
}

// submitAs submits a program with a certificate, and with a conf that claims another owner.
func (s *shared) submitAs(certificate, program string) (string, error) {
	binary := testbed.Gust(s.t)
	cmd := exec.CommandContext(s.ctx, binary, "submit", program, "--name", certificate)
	for _, setting := range []string{
		"nimbus.thrift.client.use.tls=true", "nimbus.thrift.tls.client.truststore.path=" + s.keys + "/all.pem",
		"nimbus.thrift.tls.client.keystore.path=" + filepath.Join(s.keys, certificate+".pem"), "topology.submitter.user=daemon",
		"test.out=artifacts", "topology.tick.tuple.freq.secs=1", "topology.max.spout.pending=10", "gust.state.copies=0",
		`topology.blobstore.map={"words":{}}`,
	} {
		cmd.Args = append(cmd.Args, "-c", setting)
	}
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+s.conf)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// commits waits until each worker has acked more, which it does after a commit.
func (s *shared) commits(workers []gustcluster.Worker) {
	s.t.Helper()
	acks := func(w gustcluster.Worker) int {
		notes, _ := os.ReadFile(s.logs(w) + "/spout.notes")
		return strings.Count(string(notes), "ack")
	}
	before := map[gustcluster.Worker]int{}
	for _, w := range workers {
		before[w] = acks(w)
	}
	s.await("commits", func() bool {
		return !slices.ContainsFunc(workers, func(w gustcluster.Worker) bool { return acks(w) == before[w] })
	})
}

func TestGoWorkersOfTwoUsers(t *testing.T) {
	testbed.NeedRoot(t, "to run programs as other users")
	program := filepath.Join(t.TempDir(), "counting")
	harness.Build(t, program, "../goworker/counting")
	s := newShared(t, nil, "one")
	noFault(t, s.site.PutBlob(s.ctx, "words", []byte("a blob"), false))
	refusals := map[string]string{"user-nobody": "", "user-daemon": "", "user-root": "belong to root", "nimbus": "no user's name"}
	for certificate, refusal := range refusals {
		if out, err := s.submitAs(certificate, program); (err == nil) != (refusal == "") || !strings.Contains(out, refusal) {
			t.Fatalf("submit as %s: %v\n%s", certificate, err, out)
		}
	}
	var workers []gustcluster.Worker
	s.await("two workers", func() bool {
		workers, _ = s.site.Workers()
		return len(workers) == 2
	})
	slices.SortFunc(workers, func(a, b gustcluster.Worker) int { return strings.Compare(a.Topology, b.Topology) })
	s.commits(workers)
	s.apart(workers[0], "daemon", "nobody")
	s.apart(workers[1], "nobody", "daemon")
	dir := localstate.Layout{Local: workers[0].Local}.Worker(workers[0].ID)
	noFault(t, s.open("daemon", dir+"/words", os.O_RDONLY))

	s.site.Daemon("one").Kill()
	noFault(t, s.site.StartDaemon(s.ctx, "one"))
	s.commits(workers)
	s.dumpThreads(workers[0])
	if !s.runsAs(workers[0].PID, "daemon") || !s.runsAs(workers[1].PID, "nobody") {
		t.Error("the workers were not adopted")
	}
	noFault(t, s.site.KillTopology(s.ctx, "user-daemon"))
	s.await("the worker's folder to go", func() bool {
		_, err := os.Stat(dir)
		return errors.Is(err, fs.ErrNotExist)
	})
	if out, err := s.submitAs("user-unknown", program); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	s.await("the refusal of an unknown owner", func() bool { return strings.Contains(s.site.Daemon("one").Output(), "is not in this supervisor's") })
}
