// SPDX-License-Identifier: Apache-2.0

// This file lets one server ask another in the name of its caller. His password or certificate stays behind: a machine that merely
// calls itself a supervisor learns nothing by which it could be him.

package httpd

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
)

const (
	voucherHeader = "Gust-Caller"
	// voucherAge has room for clocks that differ.
	voucherAge  = 5 * time.Minute
	leastSecret = 16
)

// Secret is what the UI and the logviewers share; "" is none.
type Secret string

// ReadSecret reads gust.logviewer.secret.
func ReadSecret(conf config.Conf) (Secret, error) {
	secret := conf.String(config.GustLogviewerSecret, "")
	if secret != "" && len(secret) < leastSecret {
		return "", fmt.Errorf("conf key %s needs at least %d characters; openssl rand -hex 16 prints some", config.GustLogviewerSecret, leastSecret)
	}
	return Secret(secret), nil
}

// voucher is good for one path and query at one host.
type voucher struct {
	Caller Caller `json:"caller"`
	Host   string `json:"host"`
	Made   int64  `json:"made"` // seconds since 1970
}

// Vouch puts the caller into a request that is about to be sent.
func (s Secret) Vouch(r *http.Request, caller Caller, now time.Time) {
	text, _ := json.Marshal(voucher{caller, r.URL.Hostname(), now.Unix()}) //nolint:errchkjson // strings and a number
	body := base64.RawURLEncoding.EncodeToString(text)
	r.Header.Set(voucherHeader, body+"."+s.seal(body, r))
}

func (s Secret) seal(body string, r *http.Request) string {
	mac := hmac.New(sha256.New, []byte(s))
	mac.Write([]byte(body + " " + r.Method + " " + r.URL.RequestURI()))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// Guard is that of login, but also lets on who is vouched for. host is the name by which the cluster knows this machine.
func (s Secret) Guard(login *Login, host string, next http.Handler) http.Handler {
	guarded := login.guardOnBehalf(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if login == nil || r.Header.Get(voucherHeader) == "" {
			guarded.ServeHTTP(w, r)
			return
		}
		caller, err := s.vouched(r, host)
		if err != nil {
			Fail(w, http.StatusUnauthorized, err.Error())
			return
		}
		next.ServeHTTP(w, login.as(caller, r))
	})
}

func (s Secret) vouched(r *http.Request, host string) (Caller, error) {
	body, seal, _ := strings.Cut(r.Header.Get(voucherHeader), ".")
	if s == "" {
		return Caller{}, fmt.Errorf("this logviewer has no %s; set it to the value that the UI has", config.GustLogviewerSecret)
	}
	if !hmac.Equal([]byte(seal), []byte(s.seal(body, r))) {
		return Caller{}, fmt.Errorf("UI and logviewer need the same %s", config.GustLogviewerSecret)
	}
	var v voucher
	text, err := base64.RawURLEncoding.DecodeString(body)
	if err != nil || json.Unmarshal(text, &v) != nil {
		return Caller{}, errors.New("the UI names its caller in an unknown form")
	}
	short, _, _ := strings.Cut(host, ".") // by which Nimbus goes
	age := time.Since(time.Unix(v.Made, 0))
	switch {
	case !strings.EqualFold(v.Host, host) && !strings.EqualFold(v.Host, short):
		return Caller{}, fmt.Errorf("the request is for %q, and this is %q; set %s", v.Host, host, config.StormLocalHostname)
	case age > voucherAge:
		return Caller{}, fmt.Errorf("the request has expired: the UI signed it %v ago by this machine's clock, and the limit is %v", age.Round(time.Second), voucherAge)
	case age < -voucherAge:
		return Caller{}, fmt.Errorf("the UI's clock is %v ahead of this machine's, and the limit is %v; synchronize the clocks", -age.Round(time.Second), voucherAge)
	}
	return v.Caller, nil
}
