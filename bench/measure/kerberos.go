// SPDX-License-Identifier: Apache-2.0

// This file measures logins to Nimbus with Kerberos, with the same Go client and the same KDC on both sides.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
	"github.com/gust-stream/gust/thrift/storm"
)

// loginFile takes the keytab and the realm.
const loginFile = `StormServer {
  com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="%[1]s" principal="storm/localhost@%[2]s";
};
StormClient {
  com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="%[1]s" principal="ann@%[2]s" serviceName="storm";
};
`

func kerberosLogins() Group {
	return Group{
		ID:   "kerberos",
		Name: "logins to Nimbus",
		Rows: []report.Row{{
			ID: "kerberos-login", Title: "connect, log in by Kerberos and call getClusterInfo, 8 clients", Stock: "kerberos-login stock",
			Gust: "kerberos-login gust", Unit: report.PerSecond, Factor: 5, Target: "at least 5 times",
		}},
		Measure: measureLogins,
	}
}

func measureLogins(ctx context.Context, r *Run) error {
	dir, err := os.MkdirTemp(r.Site.Dir, "kdc")
	if err != nil {
		return err
	}
	kdc, err := kdctest.Open(dir)
	if err != nil {
		return err
	}
	defer kdc.Close()
	shape, err := kerberized(kdc, filepath.Join(filepath.Dir(kdc.Conf), "jaas.conf"))
	if err != nil {
		return err
	}
	for rep := range r.Reps {
		for _, kind := range []rig.Kind{rig.Stock, rig.Three} {
			if r.skips(kind) {
				continue
			}
			err := r.with(ctx, kind, shape, func(c *rig.Cluster) error {
				if _, err := c.Start(ctx); err != nil {
					return err
				}
				rate, err := rateOf(ctx, clients, func(ctx context.Context, answered *atomic.Int64, stopped *atomic.Bool) error {
					return logIn(ctx, c, answered, stopped)
				})
				if err != nil {
					return err
				}
				r.Samples.Add("kerberos-login "+sideOf(kind), rate)
				r.Say("run %d: %s: %.1f logins a second", rep+1, kind, rate)
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// kerberized writes a JAAS file, and returns a cluster without supervisors whose Nimbus authenticates and authorizes its callers.
func kerberized(kdc *kdctest.KDC, jaas string) (rig.Shape, error) {
	keytab, err := kdc.NewKeytab("storm/localhost", "ann")
	if err != nil {
		return rig.Shape{}, err
	}
	if err := os.WriteFile(jaas, fmt.Appendf(nil, loginFile, keytab, kdc.Realm), 0o600); err != nil {
		return rig.Shape{}, err
	}
	const classes = "org.apache.storm.security.auth."
	const transport = classes + "kerberos.KerberosSaslTransportPlugin"
	option := "-Djava.security.krb5.conf=" + kdc.Conf
	shape := alone()
	shape.Env = append(kdc.Env(), "JDK_JAVA_OPTIONS="+option)
	shape.Conf = append(shape.Conf, "storm.thrift.transport: "+transport, "java.security.auth.login.config: "+jaas,
		"storm.principal.tolocal: "+classes+"KerberosPrincipalToLocal", "nimbus.authorizer: "+classes+"authorizer.SimpleACLAuthorizer",
		"nimbus.users: [ann]")
	shape.Login, err = thriftauth.NewClient(config.Conf{
		config.StormThriftTransport: transport, config.JavaSecurityAuthLoginConfig: jaas, config.NimbusChildopts: option,
	}, thriftauth.Nimbus)
	return shape, err
}

// logIn makes each call on a new connection, until it is stopped.
func logIn(ctx context.Context, c *rig.Cluster, answered *atomic.Int64, stopped *atomic.Bool) error {
	for !stopped.Load() {
		conn, err := c.Dial(ctx)
		if err != nil {
			return fmt.Errorf("log in: %w", err)
		}
		_, err = storm.NewNimbusClient(conn).GetClusterInfo(ctx)
		if err := errors.Join(err, conn.Close()); err != nil {
			return fmt.Errorf("ask for the cluster: %w", err)
		}
		answered.Add(1)
	}
	return nil
}
