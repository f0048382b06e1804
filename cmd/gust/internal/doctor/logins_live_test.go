// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file checks Kerberos logins against a real KDC.

package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
	"github.com/gust-stream/gust/thrift/leader"
)

func TestKeytabsAndTheKDC(t *testing.T) {
	kdc, path := kdctest.Start(t), filepath.Join(t.TempDir(), "jaas.conf")
	keytab := kdc.Keytab(t, "storm")
	in := Input{
		Conf:    config.Conf{config.NimbusChildopts: "-Djava.security.auth.login.config=" + path + " -Djava.security.krb5.conf=" + kdc.Conf},
		Daemons: config.DaemonNimbus, Timeout: time.Minute,
		Dial: func(context.Context) (*leader.Nimbus, error) { return nil, errors.ErrUnsupported },
	}
	want := func(text string, verdict Verdict, detail string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		found, _ := checkLogins(t.Context(), in)
		if last := found[len(found)-1]; last.Verdict != verdict || !strings.Contains(last.Detail, detail) {
			t.Errorf("got %+v, want %s with %q", found, verdict, detail)
		}
	}
	const section = "Client { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab=%q principal=storm; };"
	want(fmt.Sprintf(section, keytab), Works, "has a valid ticket")
	want(fmt.Sprintf(section, keytab+".absent"), Differs, ".absent")
	want("Client {", Differs, "jaas.conf")
	kdc.Stop()
	want(fmt.Sprintf(section, keytab), Differs, "gets no ticket")
	in.Dial = nil
	want(fmt.Sprintf(section, keytab), Unchecked, "not asked")
}
