// SPDX-License-Identifier: Apache-2.0

// This file implements the classes of storm.principal.tolocal, which map a principal to a user.

package authz

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Mapper is Storm's IPrincipalToLocal.
type Mapper interface {
	ToLocal(ctx context.Context, principal string) (string, error)
}

// certificateKey is Storm's, although its defaults do not list it.
const certificateKey = "x509.cert.principal.to.local.regex"

// errNoCommonName is the error for a principal that is not the subject of a certificate.
var errNoCommonName = errors.New("it has no common name")

type mapperFunc func(principal string) (string, error)

func (f mapperFunc) ToLocal(_ context.Context, principal string) (string, error) { return f(principal) }

// NewMapper returns the Mapper that storm.principal.tolocal names. plugins may be nil.
func NewMapper(conf config.Conf, plugins Plugins) (Mapper, error) {
	switch class := conf.Class(config.StormPrincipalTolocal); class {
	case "", authPackage + "DefaultPrincipalToLocal":
		return mapperFunc(func(principal string) (string, error) { return principal, nil }), nil
	case authPackage + "KerberosPrincipalToLocal":
		return mapperFunc(func(principal string) (string, error) { return primary(principal), nil }), nil
	case authPackage + "X509CertPrincipalToLocal":
		return certificateMapper(conf)
	case authPackage + "X509CertOrKerberosPrincipalToLocal":
		byCertificate, err := certificateMapper(conf)
		return mapperFunc(func(principal string) (string, error) {
			if user, err := byCertificate(principal); err == nil {
				return user, nil
			}
			return primary(principal), nil
		}), err
	default:
		if plugins == nil {
			return nil, unknownClass(config.StormPrincipalTolocal, class)
		}
		return plugins.Mapper(class), nil
	}
}

// primary returns a Kerberos principal without its instance and realm.
func primary(principal string) string {
	if end := strings.IndexAny(principal, "/@"); end >= 0 {
		return principal[:end]
	}
	return principal
}

// certificateMapper takes the first group of the expression that matches something in the common name.
func certificateMapper(conf config.Conf) (mapperFunc, error) {
	pattern, err := regexp.Compile(conf.String(certificateKey, ""))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", certificateKey, err)
	}
	if pattern.NumSubexp() == 0 {
		return nil, fmt.Errorf("%s needs %s with a group for the user's name, such as ^(.+)$", config.StormPrincipalTolocal, certificateKey)
	}
	return func(principal string) (string, error) {
		name, ok := commonName(principal)
		if !ok {
			return "", errNoCommonName
		}
		if groups := pattern.FindStringSubmatch(name); groups != nil && cmp.Or(groups[1:]...) != "" {
			return cmp.Or(groups[1:]...), nil
		}
		return "", fmt.Errorf("%s finds no user's name in its common name", certificateKey)
	}, nil
}

// commonName returns the leftmost common name of a distinguished name in the form of RFC 2253.
func commonName(subject string) (string, bool) {
	for subject != "" {
		kind, rest, ok := strings.Cut(subject, "=")
		if !ok {
			break
		}
		var value string
		if value, subject = attributeValue(rest); strings.TrimSpace(kind) == "CN" {
			return value, true
		}
	}
	return "", false
}

// attributeValue removes the escapes from the value at the start of text, and returns what follows its separator.
func attributeValue(text string) (value, rest string) {
	var out []byte
	quoted := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			if pair, err := hex.DecodeString(text[i+1 : min(i+3, len(text))]); err == nil {
				out, i = append(out, pair...), i+2
			} else {
				out, i = append(out, text[i+1]), i+1
			}
		case c == '"':
			quoted = !quoted
		case !quoted && (c == ',' || c == '+' || c == ';'):
			return string(out), text[i+1:]
		default:
			out = append(out, c)
		}
	}
	return string(out), ""
}
