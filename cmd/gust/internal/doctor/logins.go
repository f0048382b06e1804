// SPDX-License-Identifier: Apache-2.0

// This file checks the JAAS files, their keytabs and the KDC.

package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// checkSecurity runs all checks of the area Security.
func checkSecurity(ctx context.Context, in Input) []Finding {
	logins, secrets := checkLogins(ctx, in)
	for _, key := range []string{config.UiFilterParams, config.LogviewerFilterParams, config.DrpcHttpFilterParams} {
		params := config.Conf(in.Conf.Map(key))
		secrets = append(secrets, params.String("kerberos.keytab", ""), params.String("signature.secret.file", ""), params.String("file", ""))
	}
	return slices.Concat(checkCertificates(in, time.Now()), logins, checkSecretFiles(in, secrets),
		checkWorkerLogins(in), checkAdvisories(in))
}

// jaasFiles returns the JAAS files of this machine's daemons, and the JVM options that supply their ${properties}.
func jaasFiles(in Input) (paths, options []string) {
	paths = []string{in.Conf.String(config.JavaSecurityAuthLoginConfig, "")}
	if in.runs(config.DaemonZookeeper) {
		paths = append(paths, in.Conf.String(config.GustZookeeperJaasPath, ""))
	}
	for _, name := range DaemonNames() {
		if own := strings.Join(in.Conf.Strings(name+".childopts"), " "); in.runs(DaemonNamed(name)) {
			paths, options = append(paths, jaas.Property([]string{own}, config.JavaSecurityAuthLoginConfig)), append(options, own)
		}
	}
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return path == "" }), options
}

// checkLogins also returns the files that hold passwords or keys. A fault is only a difference here, because a JAAS file often has
// sections for other machines. judgeKeys reports what keeps a daemon from starting.
func checkLogins(ctx context.Context, in Input) (findings []Finding, secrets []string) {
	paths, options := jaasFiles(in)
	tried := map[string]bool{}
	for _, path := range paths {
		file, err := jaas.Read(path, options...)
		if err != nil {
			findings = append(findings, Finding{Security, "JAAS file " + path, Differs, err.Error(), "Correct the file, or the setting that names it."})
			continue
		}
		sections := slices.Sorted(maps.Keys(file))
		findings = append(findings, Finding{Area: Security, Subject: "JAAS file " + path, Verdict: Works, Detail: "it has the sections " + strings.Join(sections, ", ")})
		for _, section := range sections {
			if file.Option(section, "password") != "" || len(file.Passwords(section)) > 0 {
				secrets = append(secrets, strings.TrimPrefix(path, "file:"))
			}
			if entry, ok := file.Kerberos(section); ok && !tried[fmt.Sprint(entry.Options)] {
				tried[fmt.Sprint(entry.Options)] = true
				findings, secrets = append(findings, checkKerberos(ctx, in, section, entry)), append(secrets, entry.Options["keyTab"])
			}
		}
	}
	return findings, secrets
}

func checkKerberos(ctx context.Context, in Input, section string, entry jaas.Entry) Finding {
	f := Finding{Area: Security, Subject: "Kerberos login " + section, Verdict: Works}
	if entry.Options["principal"] == "*" || strings.EqualFold(entry.Options["isInitiator"], "false") { // it only accepts tickets
		if _, err := kerberos.AcceptorFor(entry, thriftauth.Krb5Conf(in.Conf)); err != nil {
			f.note(Differs, err.Error(), "Correct the section or its keytab.")
		}
		return f
	}
	login, err := kerberos.NewLogin(entry, thriftauth.Krb5Conf(in.Conf))
	if err != nil {
		f.note(Differs, err.Error(), "Correct the section or its keytab, and run gust doctor as the daemons' user.")
		return f
	}
	if in.Dial == nil {
		f.note(Unchecked, "the KDC was not asked for a ticket of "+login.Principal(), "")
		return f
	}
	ctx, cancel := context.WithTimeout(ctx, in.Timeout)
	defer cancel()
	if err := login.Check(ctx); err != nil {
		f.note(Differs, fmt.Sprintf("%s gets no ticket: %v", login.Principal(), err), "Check the KDC, this machine's clock, and that the keytab has the current key.")
	} else {
		f.Detail = login.Principal() + " has a valid ticket"
	}
	return f
}
