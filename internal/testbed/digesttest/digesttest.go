// SPDX-License-Identifier: Apache-2.0

// This file writes the JAAS file of a daemon, and connects to the daemon as one of its users.

package digesttest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/rpc"
)

const module = "org.apache.zookeeper.server.auth.DigestLoginModule required"

// Password returns the password of a user.
func Password(user string) string { return "password-of-" + user }

// Conf returns the settings with which a daemon accepts these users, and with which a client logs in as the first of them.
func Conf(tb testing.TB, users ...string) config.Conf {
	tb.Helper()
	var known []string
	for _, user := range users {
		known = append(known, fmt.Sprintf("user_%s=%q", user, Password(user)))
	}
	text := fmt.Sprintf("StormServer { %s %s; };\nStormClient { %s username=%q password=%q; };\n",
		module, strings.Join(known, " "), module, users[0], Password(users[0]))
	path := filepath.Join(tb.TempDir(), "jaas.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
	return config.Conf{config.StormThriftTransport: "org.apache.storm.security.auth.digest.DigestSaslTransportPlugin", "java.security.auth.login.config": path}
}

// Login returns the settings of a connection that logs in as a user.
func Login(tb testing.TB, user string) rpc.ClientConfig {
	tb.Helper()
	client, err := thriftauth.NewClient(Conf(tb, user), thriftauth.Nimbus)
	if err != nil {
		tb.Fatal(err)
	}
	return client.Config(rpc.ClientConfig{ConnectTimeout: time.Minute, CallTimeout: time.Minute})
}

// Dial connects as a user, who acts as another one unless actAs is "". The connection ends with the test.
func Dial(tb testing.TB, addr, user, actAs string) *rpc.Client {
	tb.Helper()
	cfg := Login(tb, user)
	if actAs != "" {
		cfg, _ = thriftauth.As(cfg, actAs) // the digest transport can
	}
	conn, err := rpc.Dial(tb.Context(), addr, cfg)
	if err != nil {
		tb.Fatalf("log in as %s: %v", user, err)
	}
	tb.Cleanup(func() { _ = conn.Close() })
	return conn
}
