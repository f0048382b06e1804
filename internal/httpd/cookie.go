// SPDX-License-Identifier: Apache-2.0

// This file issues and checks the cookie that saves a browser from negotiating for each request. It has Hadoop's name and format, so
// Storm's daemons and gust's accept each other's cookies if they share a secret.

package httpd

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const (
	cookieName      = "hadoop.auth"
	defaultValidity = 10 * time.Hour
)

// cookies holds the settings of the cookie.
type cookies struct {
	secret       []byte
	domain, path string
	persistent   bool
	// validity counts from the login, and idle from the last request. An idle of 0 is no limit.
	validity, idle time.Duration
}

// pass is what a cookie says.
type pass struct {
	user, principal string
	expires         time.Time
}

func readCookies(p *filterParams) (*cookies, error) {
	c := &cookies{domain: p.take("cookie.domain"), path: cmp.Or(p.take("cookie.path"), "/"), validity: defaultValidity, secret: readCookieSecret(p)}
	if err := (&http.Cookie{Name: cookieName, Domain: c.domain, Path: c.path}).Valid(); err != nil {
		return nil, fmt.Errorf("cookie.domain or cookie.path: %w", err)
	}
	persistent := strings.ToLower(cmp.Or(p.take("cookie.persistent"), "false"))
	if c.persistent = persistent == "true"; !c.persistent && persistent != "false" {
		return nil, errors.New("cookie.persistent must be true or false")
	}
	for name, into := range map[string]*time.Duration{"token.validity": &c.validity, "token.max-inactive-interval": &c.idle} {
		if text := p.take(name); text != "" {
			seconds, err := strconv.ParseInt(text, 10, 32)
			if err != nil {
				return nil, fmt.Errorf("%s must be a number of seconds, not %q", name, text)
			}
			*into = time.Duration(max(seconds, 0)) * time.Second
		}
	}
	return c, nil
}

// readCookieSecret falls back to a random secret, as Hadoop does. That costs a browser only one more negotiation with each server.
func readCookieSecret(p *filterParams) []byte {
	provider, file, secret := p.take("signer.secret.provider"), p.take("signature.secret.file"), []byte(p.take("signature.secret"))
	var err error
	switch configured := file != "" || len(secret) > 0; {
	case provider == "random" && configured:
		err = errors.New("signer.secret.provider is random, so the configured secret has no effect")
	case provider != "" && provider != "file" && provider != "string" && provider != "random":
		err = fmt.Errorf("gust lacks the signer.secret.provider %q", provider)
	case !configured:
		return []byte(rand.Text())
	case file != "":
		if len(secret) > 0 {
			p.warn("signature.secret has no effect, because signature.secret.file is set")
		}
		secret, err = regularfile.ReadAtMost(file, 1<<16) // for Hadoop a final line break is part of the secret
	}
	if err == nil && len(secret) < leastSecret {
		err = fmt.Errorf("the signature secret has fewer than %d bytes, so cookies could be forged", leastSecret)
	}
	if err != nil {
		p.warn("%v; cookies are signed with a random secret instead", err)
		return []byte(rand.Text())
	}
	return secret
}

func (c *cookies) sign(text string) string {
	mac := hmac.New(sha256.New, c.secret)
	mac.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// set adds the cookie to a response. A caller whose name does not fit the format gets none, and negotiates each time.
func (c *cookies) set(w http.ResponseWriter, r *http.Request, p pass, now time.Time) {
	text := "u=" + p.user + "&p=" + p.principal + "&t=kerberos"
	if c.idle > 0 {
		text += "&i=" + strconv.FormatInt(now.Add(c.idle).UnixMilli(), 10)
	}
	text += "&e=" + strconv.FormatInt(p.expires.UnixMilli(), 10)
	cookie := &http.Cookie{
		Name: cookieName, Value: text + "&s=" + c.sign(text), Quoted: true, Domain: c.domain, Path: c.path,
		HttpOnly: true, Secure: r.TLS != nil, SameSite: http.SameSiteLaxMode,
	}
	if c.persistent {
		cookie.Expires = p.expires
	}
	if p.expires.After(now) && !strings.Contains(p.user+p.principal, "&") && cookie.Valid() == nil {
		http.SetCookie(w, cookie)
	}
}

// find returns the content of a request's cookie, if it is signed and has not expired.
func (c *cookies) find(r *http.Request, now time.Time) (pass, bool) {
	for _, cookie := range r.CookiesNamed(cookieName) {
		text, signature, _ := strings.Cut(cookie.Value, "&s=")
		if !hmac.Equal([]byte(signature), []byte(c.sign(text))) {
			continue
		}
		fields := map[string]string{}
		for field := range strings.SplitSeq(text, "&") {
			name, value, _ := strings.Cut(field, "=")
			fields[name] = value
		}
		expires, _ := strconv.ParseInt(fields["e"], 10, 64)                   // a malformed time has passed
		idle, _ := strconv.ParseInt(cmp.Or(fields["i"], fields["e"]), 10, 64) // likewise
		if fields["t"] == "kerberos" && fields["p"] != "" && now.UnixMilli() < min(expires, idle) {
			return pass{fields["u"], fields["p"], time.UnixMilli(expires)}, true
		}
	}
	return pass{}, false
}
