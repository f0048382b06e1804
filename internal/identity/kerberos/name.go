// SPDX-License-Identifier: Apache-2.0

// This file handles the names of principals and hosts.

package kerberos

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/nametype"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

const lookupTimeout = 2 * time.Second

// name is a principal's name. In a pattern, the realm may be empty and a part may be "*".
type name struct {
	parts []string
	realm string
}

// parseName splits part/part@REALM, in which a backslash escapes the next character.
func parseName(text string) (n name) {
	var part []byte
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			part = append(part, text[i])
		case c == '/':
			n.parts, part = append(n.parts, string(part)), nil
		case c == '@':
			return name{append(n.parts, string(part)), text[i+1:]}
		default:
			part = append(part, c)
		}
	}
	return name{parts: append(n.parts, string(part))}
}

// String escapes the separators inside the parts, so that two principals never have the same text.
func (n name) String() string {
	var text strings.Builder
	for i, part := range n.parts {
		if i > 0 {
			text.WriteByte('/')
		}
		for _, c := range []byte(part) {
			if c == '/' || c == '@' || c == '\\' {
				text.WriteByte('\\')
			}
			text.WriteByte(c)
		}
	}
	if n.realm != "" {
		text.WriteString("@" + n.realm)
	}
	return text.String()
}

func (n name) equal(other name) bool {
	return n.realm == other.realm && slices.Equal(n.parts, other.parts)
}

// matches reports whether a name fits the pattern n. The pattern "*" fits all names. Case is ignored, because Active Directory issues
// a ticket under whatever spelling the client used; it is the key that proves the match.
func (n name) matches(other name) bool {
	return (n.realm == "" || strings.EqualFold(n.realm, other.realm)) && (slices.Equal(n.parts, []string{"*"}) ||
		slices.EqualFunc(n.parts, other.parts, func(a, b string) bool { return a == "*" || strings.EqualFold(a, b) }))
}

// grants returns the realm for which a ticket of this server is a ticket-granting ticket, or "".
func (n name) grants() string {
	if len(n.parts) == 2 && n.parts[0] == "krbtgt" {
		return n.parts[1]
	}
	return ""
}

func grantingService(realm, issuer string) name { return name{[]string{"krbtgt", realm}, issuer} }

func (n name) wire() types.PrincipalName {
	return types.PrincipalName{NameType: nametype.KRB_NT_PRINCIPAL, NameString: n.parts}
}

// wireAsServer gives the name the type that a KDC needs to refer the client to another realm.
func (n name) wireAsServer() types.PrincipalName {
	if n.grants() != "" {
		return types.PrincipalName{NameType: nametype.KRB_NT_SRV_INST, NameString: n.parts}
	}
	return types.PrincipalName{NameType: nametype.KRB_NT_SRV_HST, NameString: n.parts}
}

// FullHostName returns a host's name in lower case, and adds the domain to a name without one if the resolver knows it. Like Java, it
// accepts only an answer that begins with the given name, so that a forged answer cannot substitute another server.
func FullHostName(ctx context.Context, host string) string {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if strings.ContainsAny(host, ".:") {
		return host
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, _ := net.DefaultResolver.LookupHost(ctx, host) // without an answer the name stays as it is
	for _, address := range addresses {
		names, _ := net.DefaultResolver.LookupAddr(ctx, address) // likewise
		for _, full := range names {
			if full = strings.ToLower(strings.TrimSuffix(full, ".")); strings.HasPrefix(full, host+".") {
				return full
			}
		}
	}
	return host
}
