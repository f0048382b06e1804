// SPDX-License-Identifier: Apache-2.0

package container

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
)

const digestTransport = "org.apache.storm.security.auth.digest.DigestSaslTransportPlugin"

func TestOnlyAWorkerThatCannotLogInIsRefused(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		transport, storm string
		java             map[string]int
		refused          bool
	}{
		"Java24":        {digestTransport, "2.8.5", map[string]int{"": 24}, true},
		"TLS":           {"io.github.guststream.security.TlsTransportPlugin", "2.8.3", map[string]int{"": 25}, true},
		"Java21":        {digestTransport, "2.8.3", map[string]int{"": 21}, false},
		"NewerStorm":    {digestTransport, "2.8.6", map[string]int{"": 25}, false},
		"NotSecured":    {"", "2.8.3", map[string]int{"": 25}, false},
		"UnknownJava":   {digestTransport, "2.8.3", nil, false},
		"JavaOfItsLine": {digestTransport, "2.8.3", map[string]int{"": 25, "2.8": 21}, false},
	} {
		cmd := Command{Host: Host{Conf: config.Conf{config.SupervisorThriftTransport: c.transport}, StormVersion: c.storm, JavaVersions: c.java}}
		if err := cmd.checkLogin(); (err != nil) != c.refused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestALaunchSaysWhyTheWorkerCannotLogIn(t *testing.T) {
	t.Parallel()
	s := newSite(t, "exit 0")
	s.host.Conf[config.SupervisorThriftTransport] = digestTransport
	s.host.JavaVersions = map[string]int{"": 25}
	_, err := s.Launch(s.command())
	if err == nil || !strings.Contains(err.Error(), "Storm 2.8.3 cannot log in on Java 25") {
		t.Errorf("got %v", err)
	}
}
