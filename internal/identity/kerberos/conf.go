// SPDX-License-Identifier: Apache-2.0

// This file interprets the settings of krb5.conf.

package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"
)

// settings is the Kerberos configuration.
type settings struct {
	profile

	source         string // the file, for messages
	skew, lifetime time.Duration
	// The encryption types that a server accepts, and that a client asks for at its login and for service tickets.
	permitted, loginTypes, serviceTypes []int32
}

func defaultSettings() *settings {
	types := aesTypes()
	return &settings{profile: profile{}, skew: 5 * time.Minute, lifetime: 24 * time.Hour, permitted: types, loginTypes: types, serviceTypes: types}
}

// aesTypes returns the supported encryption types, in MIT's order of preference.
func aesTypes() []int32 {
	return []int32{
		etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96, etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128,
	}
}

// readSettings reads krb5conf, or if that is "", the files in KRB5_CONFIG or /etc/krb5.conf. Only the last may be missing, because DNS
// can name the KDCs.
func readSettings(krb5conf string) (*settings, error) {
	s := defaultSettings()
	named := cmp.Or(krb5conf, os.Getenv("KRB5_CONFIG"))
	s.source = cmp.Or(named, "/etc/krb5.conf")
	var missing error
	for _, path := range filepath.SplitList(s.source) {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			missing = err
		} else if err := s.readFile(path, 0); err != nil {
			return nil, fmt.Errorf("read the Kerberos configuration: %w", err)
		}
	}
	if missing != nil && named != "" && len(s.profile) == 0 {
		return nil, fmt.Errorf("read the Kerberos configuration: %w", missing)
	}
	err := errors.Join(s.readDuration("clockskew", &s.skew), s.readDuration("ticket_lifetime", &s.lifetime), s.readTypes("permitted_enctypes", &s.permitted))
	s.loginTypes, s.serviceTypes = s.permitted, s.permitted
	if err = errors.Join(err, s.readTypes("default_tkt_enctypes", &s.loginTypes), s.readTypes("default_tgs_enctypes", &s.serviceTypes)); err != nil {
		return nil, fmt.Errorf("%s: %w", s.source, err)
	}
	return s, nil
}

func (s *settings) option(name string) string { return s.first("libdefaults " + name) }

// enabled reads a switch that is on by default.
func (s *settings) enabled(name string) bool {
	return !slices.Contains([]string{"false", "no", "n", "off", "0", "nil"}, strings.ToLower(s.option(name)))
}

// unitWords matches a unit of time that is spelled out. MIT's library reads only its first letter.
var unitWords = regexp.MustCompile(`(day|hour|hr|minute|min|second|sec)s?`)

// readDuration accepts seconds, [d-]h:m[:s], and forms such as "1d 12h" and "10 hours".
func (s *settings) readDuration(name string, into *time.Duration) error {
	text := strings.Join(strings.Fields(strings.ToLower(s.option(name))), "")
	text = unitWords.ReplaceAllStringFunc(text, func(word string) string { return word[:1] })
	if strings.Contains(text, ":") {
		text = strings.Replace(text, "-", "d", 1)
	}
	if text == "" {
		return nil
	}
	var days int
	var err error
	if before, after, ok := strings.Cut(text, "d"); ok {
		days, err = strconv.Atoi(before)
		text = cmp.Or(after, "0")
	}
	if hours, rest, ok := strings.Cut(text, ":"); ok {
		minutes, seconds, _ := strings.Cut(rest, ":")
		text = hours + "h" + minutes + "m" + cmp.Or(seconds, "0")
	}
	if last := text[len(text)-1]; last >= '0' && last <= '9' {
		text += "s"
	}
	rest, restErr := time.ParseDuration(text)
	if *into = time.Duration(days)*24*time.Hour + rest; err != nil || restErr != nil || *into <= 0 {
		return fmt.Errorf("%s must be a duration such as 300, 5m or 1d, not %q", name, s.option(name))
	}
	return nil
}

// readTypes reads a list of encryption types, of which it keeps the supported ones.
func (s *settings) readTypes(name string, into *[]int32) error {
	text := s.option(name)
	if text == "" {
		return nil
	}
	var types []int32
	for word := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(text, ",", " "))) {
		for _, id := range typesNamed(strings.TrimLeft(word, "+-")) {
			if word[0] == '-' {
				types = slices.DeleteFunc(types, func(other int32) bool { return other == id })
			} else if !slices.Contains(types, id) {
				types = append(types, id)
			}
		}
	}
	if *into = types; len(types) == 0 {
		return fmt.Errorf("%s lists no AES encryption type, and gust supports no other; add aes256-cts-hmac-sha1-96", name)
	}
	return nil
}

func typesNamed(name string) []int32 {
	switch name {
	case "default", "aes":
		return aesTypes()
	case "aes256-cts-hmac-sha1-96", "aes256-cts", "aes256-sha1", "18":
		return []int32{etypeID.AES256_CTS_HMAC_SHA1_96}
	case "aes128-cts-hmac-sha1-96", "aes128-cts", "aes128-sha1", "17":
		return []int32{etypeID.AES128_CTS_HMAC_SHA1_96}
	case "aes256-cts-hmac-sha384-192", "aes256-sha2", "20":
		return []int32{etypeID.AES256_CTS_HMAC_SHA384_192}
	case "aes128-cts-hmac-sha256-128", "aes128-sha2", "19":
		return []int32{etypeID.AES128_CTS_HMAC_SHA256_128}
	}
	return nil
}

// checkType refuses an encryption type that is not permitted. what names the key or the ticket.
func (s *settings) checkType(what string, id int32) error {
	switch {
	case slices.Contains(s.permitted, id):
		return nil
	case slices.Contains(aesTypes(), id):
		return fmt.Errorf("%s has the encryption type %d, which permitted_enctypes in %s excludes", what, id, s.source)
	case id == etypeID.RC4_HMAC:
		return fmt.Errorf("%s has the encryption type RC4 (arcfour-hmac), which gust does not support; %s", what, useAES)
	}
	return fmt.Errorf("%s has the encryption type %d, which gust does not support; %s", what, id, useAES)
}

const useAES = "give the principal AES keys (ktadd -e aes256-cts, or msDS-SupportedEncryptionTypes in Active Directory)"

// realmOf returns the realm that [domain_realm] gives a host, or "".
func (s *settings) realmOf(host string) string {
	for domain := host; domain != ""; {
		if realm := s.first("domain_realm " + domain); realm != "" {
			return realm
		}
		if domain[0] == '.' {
			domain = domain[1:]
		} else if dot := strings.IndexByte(domain, '.'); dot >= 0 {
			domain = domain[dot:]
		} else {
			break
		}
	}
	return ""
}

// expandPath replaces the parameters that default_ccache_name and default_keytab_name can have.
func expandPath(path string) string {
	uid := strconv.Itoa(os.Getuid())
	return strings.NewReplacer("%{uid}", uid, "%{USERID}", uid, "%{euid}", strconv.Itoa(os.Geteuid()),
		"%{username}", os.Getenv("USER"), "%{TEMP}", os.TempDir()).Replace(path)
}
