// SPDX-License-Identifier: Apache-2.0

// This file tests a cluster's directory from its creation to its installation.

package secure

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/testbed"
)

func members() []Member {
	return []Member{{Kind: Host, Name: "n1.example.com", Aliases: []string{"10.0.0.1", "*.pods.example"}}, {Kind: User, Name: "ann", Admin: true}}
}

func roles() Roles {
	return Roles{Nimbus: []string{"n1.example.com"}, Zookeeper: []string{"n1.example.com"}}
}

func create(t *testing.T) *Cluster {
	t.Helper()
	c, err := Create(t.TempDir(), members(), roles(), 30)
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, c.Close()) })
	return c
}

func (c *Cluster) hostDir() string { return c.DirOf(Host, "n1.example.com") }

// snapshot returns the files below a directory, and checks that only their owner can read them.
func snapshot(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	testbed.Must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if all[path] = string(content); info.Mode() != 0o600 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		return err
	}))
	return all
}

func load(t *testing.T, dir string) config.Conf {
	t.Helper()
	conf, sources, err := config.Load(config.Options{ConfDir: dir})
	testbed.Must(t, err)
	if len(sources.Warnings) > 0 {
		t.Errorf("the conf has warnings: %q", sources.Warnings)
	}
	return conf
}

func storeOf(conf config.Conf, prefix string) keystore.File {
	return keystore.File{Path: conf.String(prefix+".path", ""), Password: conf.String(prefix+".password", "")}
}

func TestAnInstalledHostHasNoOpenPortAndKeepsItsOwnSettings(t *testing.T) {
	t.Parallel()
	c := create(t)
	for name, before := range map[string]string{
		"plain":    "# Ours.\nnimbus.seeds:\n  - localhost\nui.https.port: 443\nmine: é # why",
		"Windows":  "\uFEFF# Ours.\r\nnimbus.seeds:\r\n  - localhost\r\nui.https.port: 443\r\nmine: é\r\n",
		"indented": "  nimbus.seeds: [localhost]\n  ui.https.port: 443\n  mine: é\n",
		"braces":   "{nimbus.seeds: [localhost], ui.https.port: 443, mine: é}",
	} {
		dir := filepath.Join(t.TempDir(), "a #b: \"c\"")
		testbed.Must(t, os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, stormYAML), []byte(before), 0o644))
		done, err := Install(c.hostDir(), dir, nil)
		testbed.Must(t, err)
		conf, files := load(t, dir), snapshot(t, dir)
		if !done.ConfChanged || !slices.Equal(done.Replaced, []string{config.NimbusSeeds}) || files[done.Backups[0]] != before {
			t.Errorf("%s: %+v", name, done)
		}
		if conf.String("mine", "") != "é" || conf.Int(config.UiHttpsPort, 0) != 443 || conf.Strings(config.NimbusSeeds)[0] != "n1.example.com" ||
			strings.Contains(files[filepath.Join(dir, stormYAML)], "# Ours.") != strings.Contains(before, "# Ours.") {
			t.Errorf("%s: the file is now\n%s", name, files[filepath.Join(dir, stormYAML)])
		}
		if name != "plain" {
			continue
		}
		const all = config.DaemonNimbus | config.DaemonSupervisor | config.DaemonZookeeper | config.DaemonUI | config.DaemonLogviewer | config.DaemonDRPC
		warnings, err := config.CheckDaemon(conf, all)
		if open := doctor.OpenPorts(conf, all, "0.0.0.0"); err != nil || len(warnings)+len(open) > 0 {
			t.Errorf("faults: %v; warnings: %q; open ports: %v", err, warnings, open)
		}
		if again, err := Install(c.hostDir(), dir, nil); err != nil || again.ConfChanged || len(again.Backups)+len(again.Replaced) > 0 {
			t.Errorf("the second time: %+v, %v", again, err)
		}
	}
}

func TestASupervisorsDirectoryHasNoSecretOfTheDaemons(t *testing.T) {
	t.Parallel()
	c := create(t)
	dir := t.TempDir()
	_, err := Install(c.hostDir(), dir, nil)
	testbed.Must(t, err)
	if conf := load(t, dir); !conf.Bool(config.GustWorkerActsAsOwner, false) {
		t.Error("in a cluster without such a host, workers lack their owners' rights")
	}
	_, err = c.Add([]Member{{Kind: Host, Name: "w1"}}, Roles{}, 30)
	testbed.Must(t, err, c.read())
	for path, content := range snapshot(t, c.DirOf(Host, "w1")) {
		if strings.Contains(content, c.record.Secrets.Zookeeper) {
			t.Errorf("%s has the daemons' password", path)
		}
	}
	_, err = Install(c.hostDir(), dir, nil)
	testbed.Must(t, err)
	conf := load(t, dir)
	if !conf.Has(config.GustZookeeperSupervisorACL) || slices.Contains(conf.Strings(config.NimbusAdmins), supervisorUser) || c.record.Version != supervisorVersion {
		t.Errorf("the admins are %v, and the record has version %d", conf.Strings(config.NimbusAdmins), c.record.Version)
	}
	if _, err := c.Add([]Member{{Kind: User, Name: supervisorUser}}, Roles{}, 30); err == nil {
		t.Error("a user has the supervisors' name")
	}
	if _, err := Create(t.TempDir(), []Member{{Kind: Host, Name: "n1.example.com", SupervisorOnly: true}}, roles(), 30); err == nil {
		t.Error("the host of Nimbus is only a supervisor")
	}
}

func TestAnEarlierAuthorityAddsHostsThatItsDaemonsLetIn(t *testing.T) {
	t.Parallel()
	c := create(t)
	c.record.Version = recordVersion
	_, err := c.Add([]Member{{Kind: Host, Name: "w1"}}, Roles{}, 30)
	testbed.Must(t, err)
	if got := c.WithDaemonKeys(); !slices.Contains(got, "w1") || c.SeparatesSupervisors() {
		t.Errorf("the daemons know no supervisors' login, and %v have their keys", got)
	}
	_, err = c.Add([]Member{{Kind: Host, Name: "w2", SupervisorOnly: true}}, Roles{}, 30)
	testbed.Must(t, err)
	_, err = c.Add([]Member{{Kind: Host, Name: "w3"}}, Roles{}, 30)
	testbed.Must(t, err)
	if got := c.WithDaemonKeys(); !slices.Equal(got, []string{"n1.example.com", "w1"}) {
		t.Errorf("%v have the daemons' keys", got)
	}
}

func TestWorkersKeepTheirOwnersRightsOnlyIfTheyRunAsThem(t *testing.T) {
	t.Parallel()
	c := create(t)
	_, err := c.Add([]Member{{Kind: Host, Name: "w1"}}, Roles{}, 30)
	testbed.Must(t, err)
	for own, want := range map[string]bool{"": false, "supervisor.run.worker.as.user: true": true} {
		dir := t.TempDir()
		testbed.Must(t, os.WriteFile(filepath.Join(dir, stormYAML), []byte(own), 0o600))
		_, err := Install(c.hostDir(), dir, nil)
		testbed.Must(t, err)
		if got := load(t, dir).Bool(config.GustWorkerActsAsOwner, !want); got != want {
			t.Errorf("with %q, workers act as their owners: %v", own, got)
		}
	}
}

func TestAConflictChangesNothing(t *testing.T) {
	t.Parallel()
	c := create(t)
	for before, want := range map[string]string{
		"storm.zookeeper.servers: [zk1]":            "storm.zookeeper.servers is [zk1]",
		"storm.zookeeper.auth.payload: old:hunter2": "storm.zookeeper.auth.payload is *****",
		"gust.unenforced.keys: [nimbus.authorizer]": "turns off nimbus.authorizer",
		"a: [":     "storm.yaml: parse yaml",
		blockBegin: "is missing",
	} {
		dir := t.TempDir()
		testbed.Must(t, os.WriteFile(filepath.Join(dir, stormYAML), []byte(before), 0o600))
		_, err := Install(c.hostDir(), dir, nil)
		if files := snapshot(t, dir); err == nil || !strings.Contains(err.Error(), want) || len(files) != 1 || files[filepath.Join(dir, stormYAML)] != before {
			t.Errorf("%s: %v, and %d files", before, err, len(files))
		}
	}
	dir := t.TempDir()
	_, err := Install(c.hostDir(), dir, nil)
	testbed.Must(t, err)
	for from, want := range map[string]string{c.DirOf(User, "ann"): "configuration of a host", create(t).hostDir(): "another cluster", c.dir: "has neither"} {
		if _, err := Install(from, dir, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", from, err, want)
		}
	}
}

func TestInstallGivesTheFilesToTheDaemonsAccount(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to give files to another user")
	dir := t.TempDir()
	testbed.Must(t, os.WriteFile(filepath.Join(dir, stormYAML), []byte("supervisor.run.worker.as.user: true"), 0o644))
	_, err := Install(create(t).hostDir(), dir, &user.User{Uid: "61000", Gid: "61000"})
	testbed.Must(t, err)
	for name, mode := range map[string]fs.FileMode{stormYAML: 0o600, authYAML: 0o600, "secure/" + hostStore: 0o600, "secure/" + workerStore: 0o644} {
		info, err := os.Stat(filepath.Join(dir, name))
		testbed.Must(t, err)
		if owner, _ := info.Sys().(*syscall.Stat_t); owner.Uid != 61000 || info.Mode() != mode {
			t.Errorf("%s has the owner %d and the mode %v", name, owner.Uid, info.Mode())
		}
	}
}

func TestOnlyAnAliasMayStandForADomain(t *testing.T) {
	t.Parallel()
	for _, m := range []Member{{Name: "*.a.example"}, {Name: "a", Aliases: []string{"*.com"}}, {Name: "a", Aliases: []string{"*.*.a.example"}}} {
		m.Kind = Host
		if m.check() == nil {
			t.Errorf("%+v is accepted", m)
		}
	}
}

func TestOnlyAHostsCertificatePassesForAServer(t *testing.T) {
	t.Parallel()
	c := create(t)
	roots, err := keystore.File{Path: filepath.Join(c.DirOf(User, "ann"), trustStore), Password: trustPassword}.Trusted()
	testbed.Must(t, err)
	passes := func(path, password, name string) bool {
		pair, err := keystore.File{Path: path, Password: password}.Key()
		testbed.Must(t, err)
		_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name})
		return err == nil
	}
	for name, want := range map[string]bool{
		"n1.example.com": true, "n1": true, "10.0.0.1": true, "n2": false, "a.pods.example": true, "a.b.pods.example": false,
	} {
		if passes(filepath.Join(c.hostDir(), hostStore), c.record.Members[0].Password, name) != want {
			t.Errorf("the host passes for %s: %v", name, !want)
		}
	}
	if passes(filepath.Join(c.hostDir(), workerStore), c.record.Secrets.Workers, "") || passes(filepath.Join(c.DirOf(User, "ann"), userStore), c.record.Members[1].Password, "") {
		t.Error("a worker or a user passes for a server")
	}
}

func TestARunningServerRefusesEveryCertificateOfARevokedUser(t *testing.T) {
	t.Parallel()
	c, dir := create(t), t.TempDir()
	install := func() {
		_, err := Install(c.hostDir(), dir, nil)
		testbed.Must(t, err)
	}
	install()
	conf := load(t, dir)
	server, err := keystore.Server(storeOf(conf, "gust.tls.keystore"), storeOf(conf, "gust.tls.truststore"))
	testbed.Must(t, err)
	accepted := func(state tls.ConnectionState) bool {
		cfg, err := server.GetConfigForClient(nil)
		testbed.Must(t, err)
		return cfg.VerifyConnection == nil || cfg.VerifyConnection(state) == nil
	}
	ann := func() tls.ConnectionState {
		pair, err := keystore.File{Path: filepath.Join(c.DirOf(User, "ann"), userPEM)}.Key()
		testbed.Must(t, err)
		return tls.ConnectionState{PeerCertificates: []*x509.Certificate{pair.Leaf}}
	}
	first := ann()
	_, err = c.Renew([]string{"ann"}, 30)
	testbed.Must(t, err)
	second := ann()
	if !accepted(first) || !accepted(second) || first.PeerCertificates[0].Equal(second.PeerCertificates[0]) {
		t.Fatal("a renewal must make a second valid certificate")
	}
	_, errRevoke := c.Revoke("ann")
	_, errAdd := c.Add([]Member{{Kind: User, Name: "ann"}}, Roles{}, 30)
	testbed.Must(t, errRevoke, errAdd)
	install()
	if accepted(first) || accepted(second) || !accepted(ann()) || slices.Contains(load(t, dir).Strings(config.NimbusAdmins), "ann") {
		t.Errorf("accepted: first %v, second %v, new %v; admins: %v", accepted(first), accepted(second), accepted(ann()), load(t, dir)[config.NimbusAdmins])
	}
	peers := storeOf(conf, "gust.tls.truststore")
	whole, err := os.ReadFile(peers.Path)
	testbed.Must(t, err, os.WriteFile(peers.Path, whole[:len(whole)-40], 0o600))
	if _, err := keystore.Server(storeOf(conf, "gust.tls.keystore"), peers); err == nil {
		t.Error("a revocation list that is cut off is ignored")
	}
}

func TestAnAuthorityIsNeverOverwrittenOrHalfRead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, err := Create(dir, members(), roles(), 30)
	testbed.Must(t, err, c.Close())
	before := snapshot(t, dir)
	if _, err := Create(dir, members(), roles(), 30); err == nil || snapshot(t, dir)[c.path(mainCAFile)] != before[c.path(mainCAFile)] {
		t.Errorf("a second authority: %v", err)
	}
	record := []byte(before[c.path(recordFile)])
	for name, damaged := range map[string][]byte{
		"cut off": record[:len(record)/2], "newer": bytes.Replace(record, []byte(`"version": 2`), []byte(`"version": 3`), 1),
		"flipped": bytes.Replace(record, []byte(`"metrics"`), []byte(`"metricr"`), 1), "path": bytes.Replace(record, []byte(`"ann"`), []byte(`"../a"`), 1),
	} {
		testbed.Must(t, os.WriteFile(c.path(recordFile), damaged, 0o600))
		if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), recordFile) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
