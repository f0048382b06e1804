// SPDX-License-Identifier: Apache-2.0

// Tests of the Kerberos transport with a real KDC.

//go:build live

package thriftauth_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
)

func TestKerberos(t *testing.T) {
	t.Parallel()
	kdc := kdctest.Start(t)
	section := func(name, keytab, principal string) string {
		return fmt.Sprintf("%s { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab=%q principal=%q serviceName=storm; };\n", name, keytab, principal)
	}
	keytab := kdc.Keytab(t, "storm/localhost")
	own := section("StormServer", keytab, "storm/localhost")
	path := file(t, own+section("StormClient", kdc.Keytab(t, "ann"), "ann"))
	conf := config.Conf{
		config.StormThriftTransport: gssapiClass, config.JavaSecurityAuthLoginConfig: path, config.NimbusChildopts: "-Djava.security.krb5.conf=" + kdc.Conf,
	}
	nimbus, supervisor := serve(t, conf, thriftauth.Nimbus), serve(t, conf, thriftauth.Supervisor)
	client, err := thriftauth.NewClient(conf, thriftauth.Nimbus)
	testbed.Must(t, err)
	ann := "GSSAPI|ann@" + kdc.Realm
	nimbus.says(client, ann+"||")
	nimbus.says(client.As("bob"), ann+"|bob|")
	supervisor.says(client.As("bob"), "only Nimbus allows impersonation")
	supervisor.says(thriftauth.WorkerClient(conf, thriftauth.Supervisor), "with a worker token")
	supervisor.says(thriftauth.WorkerClient(conf, thriftauth.Supervisor).WithToken(token), "token|ann||words-1")

	kdc.Rotate(t, keytab, "storm/localhost")
	testbed.Must(t, os.Rename(file(t, own+section("StormClient", kdc.Keytab(t, "bob"), "bob")), path))
	bob := "GSSAPI|bob@" + kdc.Realm + "||"
	nimbus.says(client, bob)

	cached := thriftauth.LazyClient(conf, thriftauth.Nimbus)
	testbed.Must(t, os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
	nimbus.says(cached, bob)
	kdc.Stop()
	nimbus.says(cached, bob)
	nimbus.says(thriftauth.LazyClient(conf, thriftauth.Nimbus), "KDC")
}
