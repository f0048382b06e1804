// SPDX-License-Identifier: Apache-2.0

// This file tests krb5.conf files, the names of ticket caches, and auth_to_local rules.

package kerberos

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// redHatConf is laid out like Red Hat's default, with relations of Debian's.
const redHatConf = `# Snippets may be placed in this directory as well.
includedir conf.d/
includedir absent.d

[logging]
    default = FILE:/var/log/krb5libs.log
[libdefaults]
    ticket_lifetime = 1d 2h
    clockskew = 120 # seconds
    pkinit_anchors = FILE:/etc/pki/tls/certs/ca-bundle.crt
    default_realm = EXAMPLE.COM
    default_ccache_name = KEYRING:persistent:%{uid}
    default_tkt_enctypes = DEFAULT -aes256-cts, rc4-hmac
    udp_preference_limit = 1
	fcc-mit-ticketflags = true
	v4_name_convert = {
		host = {
			rcmd = host
		}
	}
[realms]
 EXAMPLE.COM = {
     kdc = one.example.com
     kdc = [::1]:750
     auth_to_local_names = {
         kdc = nobody
     }
     auth_to_local = RULE:[2:$1](^.*;x$)s/;x$//
 }*
 LAB.EXAMPLE.COM =
 {
     kdc = lab
 }
[domain_realm]
 .Example.com = EXAMPLE.COM
 lab.example.com = LAB.EXAMPLE.COM
`

func TestConfiguration(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir+"/conf.d/crypto-policies", "[libdefaults]\npermitted_enctypes = aes256-cts-hmac-sha384-192 camellia256-cts-cmac aes256-cts\n")
	write(t, dir+"/conf.d/old.rpmsave", "[libdefaults]\ndefault_realm = OLD\n")
	for _, text := range []string{redHatConf, "\ufeff" + strings.ReplaceAll(redHatConf, "\n", " \r\n")} {
		s, err := readSettings(dir + "/absent:" + write(t, dir+"/krb5.conf", text))
		testbed.Must(t, err)
		first, err := s.endpoints(t.Context(), "EXAMPLE.COM")
		testbed.Must(t, err)
		second, err := s.endpoints(t.Context(), "LAB.EXAMPLE.COM")
		testbed.Must(t, err)
		got := fmt.Sprintln(s.option("default_realm"), s.lifetime, s.skew, s.permitted, s.loginTypes, first, second,
			s.realmOf("a.b.example.com"), s.realmOf("a.lab.example.com"), s.realmOf("example.org") == "")
		const want = "EXAMPLE.COM 26h0m0s 2m0s [20 18] [17 20 19] [{tcp one.example.com:88} {tcp [::1]:750}] [{tcp lab:88}] EXAMPLE.COM LAB.EXAMPLE.COM true\n"
		if got != want {
			t.Errorf("got  %swant %s", got, want)
		}
	}
	for text, want := range map[string]string{
		"[libdefaults]\ndefault_realm R":               "krb5.conf, line 2",
		"[libdefaults]\npermitted_enctypes = rc4-hmac": "lists no AES",
		"[libdefaults]\nclockskew = soon":              "clockskew must be a duration",
		"include krb5.conf":                            "includes itself",
		"include absent":                               "no such file",
	} {
		_, err := readSettings(write(t, filepath.Join(t.TempDir(), "krb5.conf"), text))
		wantError(t, err, want)
	}
	_, err := readSettings(dir + "/absent")
	wantError(t, err, "no such file")
}

func TestCacheNames(t *testing.T) {
	t.Parallel()
	dir := filepath.Dir(write(t, t.TempDir()+"/primary", "tktA\n"))
	for cacheName, want := range map[string]string{"/a:b": "/a:b", "FILE:/a": "/a", "DIR::/a/tkt": "/a/tkt", "DIR:" + dir: dir + "/tktA"} {
		if got, err := cachePath(cacheName, defaultSettings()); got != want {
			t.Errorf("%s: %s, %v", cacheName, got, err)
		}
	}
	for _, cacheName := range []string{"KEYRING:persistent:1000", "KCM:"} {
		_, err := cachePath(cacheName, defaultSettings())
		wantError(t, err, "export KRB5CCNAME=FILE:")
	}
}

func TestRules(t *testing.T) {
	t.Parallel()
	rules, err := ParseRules(`RULE:[2:$1@$0]([jt]t@.*R)s/.*/$MAPRED_USER/ RULE:[2:$1@$0]([nd]n@.*R)s/.*/hdfs/RULE:[1:$1@$0](.*@AD)s/@.*///L
		RULE:[2:$2;$1](admin;.*)s/\w+;(.)/$1x/ RULE:[1:$1](a\..*)s/\./_/g RULE:[1:$1@$0](.*@KEPT)DEFAULT`, "R")
	testbed.Must(t, err)
	for principal, want := range map[string]string{
		"ann@R": "ann", "storm/host@R": "storm", "nn/host@R": "hdfs", "xnn/host@R": "xnn", "Ann@AD": "ann", "bob/admin@X": "bxob", "a.b.c@X": "a_b_c",
		"ann@X": "no rule applies", "ann@KEPT": "not a user name", "jt/host@R": "followed by a digit", `a\@b@R`: "not a user name",
	} {
		got, err := rules.ToLocal(principal)
		if got != want && (err == nil || !strings.Contains(want, " ") || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %s, want %s", principal, cmp.Or(got, fmt.Sprint(err)), want)
		}
	}
	for text, want := range map[string]string{"DEFAULT RULE:1": `at "RULE:1"`, "RULE:[1:$1]([)": "missing closing ]"} {
		_, err := ParseRules(text, "R")
		wantError(t, err, want)
	}
}

func TestDurations(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"10 hours": "10h0m0s", "24H": "24h0m0s", "7 Days": "168h0m0s", "1 hr\t30 mins": "1h30m0s", "90 seconds": "1m30s", "1-02:03:04": "26h3m4s",
		"36:00": "36h0m0s", "1 month": "", "hours": "", "-1:00": "",
	} {
		s, err := readSettings(write(t, t.TempDir()+"/krb5.conf", "[libdefaults]\nticket_lifetime = "+text))
		if want == "" {
			wantError(t, err, "must be a duration")
		} else if err != nil || s.lifetime.String() != want {
			t.Errorf("%q is not read as %s: %v", text, want, err)
		}
	}
}
