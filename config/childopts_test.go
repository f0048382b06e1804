// SPDX-License-Identifier: Apache-2.0

// This file tests what the daemons and "gust doctor" say about the daemons' JVM options.

package config

import (
	"strings"
	"testing"
)

func TestChildoptsWithLoginsAreNotCalledIneffective(t *testing.T) {
	t.Parallel()
	const jaas, krb5 = "-Djava.security.auth.login.config=/etc/jaas.conf", "-Djava.security.krb5.conf=/etc/k.conf"
	for _, c := range []struct {
		options any
		effect  Effect
		warning string
	}{
		{jaas + ` "` + krb5 + `"`, EffectHonoured, ""},
		{[]any{jaas, krb5}, EffectHonoured, ""},
		{"-Xmx2g " + jaas, EffectLimited, "gust applies"},
		{"-Dzookeeper.ssl.keyStore.password=hunter2", EffectLimited, "gust applies"},
		{"-Xmx2g", EffectNone, "without effect"},
	} {
		for _, key := range daemonChildopts() {
			conf, src, err := Load(Options{Overrides: Conf{key: c.options}})
			if err != nil {
				t.Fatal(err)
			}
			warning := strings.Join(src.Warnings, "\n")
			if (warning == "") != (c.warning == "") || !strings.Contains(warning, c.warning) || strings.Contains(warning, "hunter2") {
				t.Errorf("%s: %v: the warning is %q, want %q", key, c.options, warning, c.warning)
			}
			if got := ExplainKey(conf, key, AllDaemons); got.Effect != c.effect {
				t.Errorf("%s: %v: got %+v, want the effect %d", key, c.options, got, c.effect)
			}
		}
	}
}
