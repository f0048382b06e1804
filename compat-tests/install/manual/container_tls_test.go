// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests TLS between the workers of two containers, with certificates that have only DNS names.

package manual

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestWorkersInContainersCheckEachOthersNames(t *testing.T) {
	im := newLab(t, "zookeeper", "nimbus", "one", "two", "client").buildImage()
	stores, mount := im.volume("/stores", 0o755)
	im.exec(im.run(container{host: "zookeeper", env: im.trustLab(), command: []string{"gust", "zookeeper"}}))
	nimbus := im.exec(im.run(container{host: "nimbus", env: im.trustLab(), command: []string{"storm", "nimbus"}}))
	var supervisors []*user
	for _, name := range []string{"one", "two"} {
		supervisors = append(supervisors, im.exec(im.run(container{host: name, env: im.trustLab(), mounts: []string{mount}, command: []string{"storm", "supervisor"}})))
	}
	nimbus.awaitOutput("gust top --json", `"supervisors": 2`)
	submit := func(name, certified string) {
		store := filepath.Join(stores, name+".p12")
		outside(t, "keytool", "-genkeypair", "-keyalg", "EC", "-dname", "CN=worker", "-ext", "SAN="+certified, "-keystore", store, "-storepass", "secret")
		testbed.Must(t, os.Chmod(store, 0o644))
		command := []string{"storm", "jar", "/app.jar", "com.example.WordCount", name, "-c", "topology.workers=2", "-c", "storm.messaging.netty.tls.enable=true"}
		for _, key := range []string{"keystore", "truststore", "client.keystore", "client.truststore"} {
			command = append(command, "-c", fmt.Sprintf("storm.messaging.netty.tls.%s.path=/stores/%s.p12", key, name),
				"-c", fmt.Sprintf("storm.messaging.netty.tls.%s.password=secret", key))
		}
		im.run(container{host: "client", mounts: []string{im.jar + ":/app.jar:ro"}, command: command}).awaitExit(0)
	}

	submit("misnamed", "dns:other")
	submit("words", "dns:one,dns:two")
	nimbus.await("acks", func() bool {
		_, first := supervisors[0].try(containerLogs + " | grep -q 'words acked: 90'")
		_, second := supervisors[1].try(containerLogs + " | grep -q 'words acked: 90'")
		return first || second
	})
	for _, supervisor := range supervisors {
		supervisor.run("pgrep -f [-]Dstorm.id=words-")
	}
	nimbus.awaitOutput("gust topology misnamed", `have never connected to the worker on (one|two):670`)
	expect(t, nimbus.run("gust topology words --json | grep -c workers-unreachable || true"), `^0`)
}
