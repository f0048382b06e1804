// SPDX-License-Identifier: Apache-2.0

// This file has a release store what two joined sites know of each other, the mirrors of a standby gateway, and the export of a dataflow
// over both sites. Today's build goes on with them.

package upgrade

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// standbyGateway is the daemon's name of north's second gateway.
	standbyGateway = "standby"
	activeHost     = "127.0.0.1"
	standbyHost    = "127.0.0.2"
	oneReplica     = "complete replicas of the states of 1 of 1 tasks"
)

// joined is two sites whose storm.yaml lists no peer. north is the home of all topologies and the standby site of south.
type joined struct {
	north, south *gustcluster.Site
	out          notes
}

// The gateway that was active is never started, so all data of north comes from the mirrors of its standby.
func TestStoredMirrorsAndPeers(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.4.0", func(t *testing.T, dir string) {
		t.Helper()
		j := newJoined(t, dir, today)
		testbed.Must(t, j.north.Start(t.Context()))
		j.startGateway(t, standbyGateway, standbyHost)
		awaitOutput(t, j.north, oneReplica, "site", "ls")
		awaitOutput(t, j.north, rows, "stream", "tail", "trades", "--json")
		awaitOutput(t, j.north, "2 (current)", "history", "numbers")

		start(t, j.south)
		j.out.await(t, "received", numbers)
		j.out.await(t, "kept", numbers)
		run(t, j.north, "submit", "testdata/numbers.yaml", "--name", "granted", "--inactive", "-c", `gust.topology.sites={"sink": "south"}`)
	})
}

// The restored job gets only the second file, so the events of the first can come only from the export.
func TestStoredExportOfSeveralSites(t *testing.T) {
	today := testbed.Gust(t)
	job := buildProgram(t, todaysSource(t), "spread")
	eachArchiveSince(t, "0.4.0", func(t *testing.T, dir string) {
		t.Helper()
		j := join(t, t.TempDir(), today)
		exports := filepath.Join(dir, "exports-of-sites")
		run(t, j.north, "state", "exports", exports, "--verify")
		run(t, j.north, "state", "import", "spread", exports)
		writeEvents(t, string(j.out), 1)
		run(t, j.north, "submit", job)
		j.out.await(t, "seen", 2*eventsPerFile)
	})
}

// recordExportOfSites leaves only the export. The sites' directories have the program, which is too large for an archive.
func recordExportOfSites(t *testing.T, dir, binary string) {
	t.Helper()
	job := buildProgram(t, filepath.Join(filepath.Dir(binary), "src"), "spread")
	j := join(t, t.TempDir(), binary)
	writeEvents(t, string(j.out), 0)
	run(t, j.north, "submit", job)
	j.out.await(t, "seen", eventsPerFile)
	awaitOutput(t, j.north, "in north, south", "state", "export", "spread", filepath.Join(dir, "exports-of-sites"))
}

// recordMirrors leaves two crashed sites. Their topology has been updated once, and north has buffered tuples for south.
func recordMirrors(t *testing.T, dir, binary string) {
	t.Helper()
	j := join(t, dir, binary)
	j.startGateway(t, standbyGateway, standbyHost)
	submit := []string{
		"submit", "testdata/numbers.yaml", "-c", `gust.topology.sites={"keep": "south", "sink": "south"}`, "-c", "gust.state.standby=wait",
		"-c", "gust.update.healthy.secs=1", "-c", "gust.state.shards=2",
	}
	run(t, j.north, submit...)
	j.out.emit(t, "stored", numbers)
	j.out.await(t, "kept", numbers)
	run(t, j.north, append(submit, "--update")...)
	awaitOutput(t, j.north, oneReplica, "site", "ls")
	run(t, j.north, "stream", "create", "trades", "symbol:string", "price:float")
	_, err := command(t, j.north, rows, "stream", "publish", "trades")
	testbed.Must(t, err, j.south.Crash())
	j.out.emit(t, "sent", numbers)
	awaitOutput(t, j.north, "in sync", "site", "ls")
	testbed.Must(t, j.north.Crash())
}

// join starts two new sites, without the standby gateway, and lets north run its topologies in south.
func join(t *testing.T, dir, binary string) joined {
	t.Helper()
	for _, name := range []string{"north", "south"} {
		writeLastingIdentity(t, filepath.Join(dir, "keys"), name)
	}
	j := newJoined(t, dir, binary)
	testbed.Must(t, j.north.Start(t.Context()))
	j.startGateway(t, gustcluster.Gateway, activeHost)
	start(t, j.south)
	var invitation string
	invite := []string{"site", "invite"}
	if help, _ := command(t, j.south, "", "site", "invite", "--help"); strings.Contains(help, "--name") { // Release 0.4.0 lacks the flag.
		invite = append(invite, "--name", "north")
	}
	await(t, "an invitation", func() (bool, error) {
		var err error
		invitation, err = command(t, j.south, "", invite...) // It fails until the gateway has reported.
		return err == nil, nil
	})
	awaitOutput(t, j.north, activeHost, "site", "ls")
	run(t, j.north, "site", "join", regexp.MustCompile(`gust1-\S+`).FindString(invitation))
	run(t, j.south, "site", "grant", "north", "run")
	awaitOutput(t, j.south, "run", "site", "ls")
	return j
}

func newJoined(t *testing.T, dir, binary string) joined {
	t.Helper()
	site := func(name string, port int, more string) *gustcluster.Site {
		certificate, key := sites.Files(filepath.Join(dir, "keys"), name)
		return open(t, gustcluster.Options{
			Dir: filepath.Join(dir, name), Binary: binary, FirstPort: port + 20, Slots: 2, Supervisors: map[string]string{"one": "localhost"},
			More: []string{
				"gust.site.name: " + name, "gust.site.certificate: " + certificate, "gust.site.key: " + key, "gust.gateway.buffer.mb: 1",
				fmt.Sprintf("gust.gateway.ports: [%d, %d]", port+1, port+9), fmt.Sprint("gust.federation.port: ", port), more,
			},
		})
	}
	return joined{
		out:   newNotes(t),
		north: site("north", firstPort+500, fmt.Sprintf("gust.gateway.hosts: [%s, %s]", activeHost, standbyHost)),
		south: site("south", firstPort+600, "gust.site.standby: north"),
	}
}

// startGateway starts one of north's gateways.
func (j joined) startGateway(t *testing.T, name, host string) {
	t.Helper()
	j.north.MoreOf[name] = []string{"storm.local.hostname: " + host}
	testbed.Must(t, j.north.WriteConfOf(name))
	_, err := j.north.LaunchCommand(name, []string{j.north.Binary, gustcluster.Gateway, "--bind", host})
	testbed.Must(t, err)
}

// writeLastingIdentity writes a key and a certificate that is valid on any day. An archive needs that, because each site's cluster state
// has the certificate of the other.
func writeLastingIdentity(t *testing.T, dir, name string) {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	testbed.Must(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	testbed.Must(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	testbed.Must(t, err, os.MkdirAll(dir, 0o700))
	certificateFile, keyFile := sites.Files(dir, name)
	testbed.Must(t, os.WriteFile(certificateFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), 0o600))
	testbed.Must(t, os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600))
}
