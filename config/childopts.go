// SPDX-License-Identifier: Apache-2.0

// This file says how much of a daemon's JVM options has an effect in gust.

package config

import (
	"slices"
	"strings"
)

// daemonChildopts returns the keys of the JVM options of Storm's daemons.
func daemonChildopts() []string {
	return []string{DrpcChildopts, LogviewerChildopts, NimbusChildopts, SupervisorChildopts, UiChildopts}
}

// explainChildopts judges the options under one of daemonChildopts. Any property may have an effect, because a JAAS file can refer to it.
func explainChildopts(conf Conf, key string) Explanation {
	options := strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(strings.Join(conf.Strings(key), " ")))
	isProperty := func(option string) bool { return strings.HasPrefix(option, "-D") }
	mayBeIgnored := func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		return name != "-D"+JavaSecurityAuthLoginConfig && name != "-Djava.security.krb5.conf"
	}
	switch {
	case !slices.ContainsFunc(options, mayBeIgnored):
		return Explanation{}
	case !slices.ContainsFunc(options, isProperty):
		return Explanation{Effect: EffectNone, Reason: "gust's daemons are not JVMs, and read only the -D options that configure logins"}
	}
	return Explanation{
		Effect: EffectLimited,
		Reason: "gust applies the -D options for Kerberos, for JAAS files and for ZooKeeper's login and TLS; it ignores any others, because its daemons are not JVMs",
	}
}

// warnChildopts is like warnIdle for the keys of daemonChildopts.
func warnChildopts(set, defaults Conf) (warnings []string) {
	for _, key := range daemonChildopts() {
		if same(set[key], defaults[key]) || IsBuiltinDefault(key, set[key]) {
			continue
		}
		if e := explainChildopts(set, key); e.Effect == EffectNone {
			warnings = append(warnings, idleWarning+key+" ("+e.Reason+")")
		} else if e.Effect == EffectLimited {
			warnings = append(warnings, key+": "+e.Reason)
		}
	}
	return warnings
}
