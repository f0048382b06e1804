// SPDX-License-Identifier: Apache-2.0

// This file reads and writes the lists of directives that the messages of DIGEST-MD5 consist of.

package sasl

import (
	"errors"
	"fmt"
	"strings"
)

// maxDigestMessage is the limit that RFC 2831 sets for a response, in bytes. That of a challenge is lower.
const maxDigestMessage = 4096

const space = " \t\r\n"

// parseDirectives reads a list such as `realm="a",qop=auth`. Names are returned in lower case. Only a realm may be repeated, and
// the first one counts.
func parseDirectives(message []byte) (map[string]string, error) {
	if len(message) > maxDigestMessage {
		return nil, fmt.Errorf("DIGEST-MD5 message of %d bytes is above the limit of %d", len(message), maxDigestMessage)
	}
	directives := map[string]string{}
	for rest := string(message); ; {
		if rest = strings.TrimLeft(rest, space+","); rest == "" {
			return directives, nil
		}
		name, after, ok := strings.Cut(rest, "=")
		name = strings.ToLower(strings.TrimRight(name, space))
		if !ok || name == "" || strings.ContainsAny(name, space+`,"`) {
			return nil, errors.New("malformed DIGEST-MD5 message: expected name=value")
		}
		var value string
		if value, rest, ok = cutValue(strings.TrimLeft(after, space)); !ok {
			return nil, fmt.Errorf("malformed DIGEST-MD5 message: bad quotes in the value of %.32q", name)
		}
		if _, repeated := directives[name]; !repeated {
			directives[name] = value
		} else if name != "realm" {
			return nil, fmt.Errorf("malformed DIGEST-MD5 message: %.32q is repeated", name)
		}
	}
}

// cutValue splits a token or a quoted string off the start of text.
func cutValue(text string) (value, rest string, ok bool) {
	if !strings.HasPrefix(text, `"`) {
		value, rest, _ = strings.Cut(text, ",")
		return strings.TrimRight(value, space), rest, !strings.Contains(value, `"`)
	}
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		if text[i] == '"' {
			rest = strings.TrimLeft(text[i+1:], space)
			return b.String(), rest, rest == "" || rest[0] == ','
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		b.WriteByte(text[i])
	}
	return "", "", false
}

// quote returns text as a quoted string.
func quote(text string) string {
	return `"` + strings.ReplaceAll(strings.ReplaceAll(text, `\`, `\\`), `"`, `\"`) + `"`
}
