// SPDX-License-Identifier: Apache-2.0

// This file is the client's side of SPNEGO, and lets the UI ask a logviewer on behalf of a user without a shared secret.
//
// For that the UI logs in with its own ticket and names the user in a header. The logviewer accepts the header only from an
// administrator, who may read everything anyway. Storm's logviewer would ignore the header and serve the user as an administrator, so
// the UI sends its ticket only after a challenge that says that the header is understood.

package httpd

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
)

const (
	krb5Property = "java.security.krb5.conf"
	// behalfHeader holds a Caller in a request. In a challenge it says that the server accepts one.
	behalfHeader = "Gust-On-Behalf-Of"
)

// ErrNegotiate is found in the error of a request whose Kerberos login has failed.
var ErrNegotiate = errors.New("the Kerberos login fails")

// Negotiator logs in to servers that ask for Kerberos. It reads no file until one does. Its requests must have no body.
type Negotiator struct {
	conf       config.Conf
	jvmOptions []string
	ownCache   bool

	mu    sync.Mutex
	login *kerberos.Login // guarded by mu
}

// UINegotiator returns the UI's Negotiator, which has the login of the JAAS section StormClient.
func UINegotiator(conf config.Conf) *Negotiator {
	return &Negotiator{conf: conf, jvmOptions: conf.Strings(config.UiChildopts)}
}

// UserNegotiator returns the Negotiator of a command. Without a Kerberos login in StormClient it uses the user's ticket cache.
func UserNegotiator(conf config.Conf, jvmOptions []string) *Negotiator {
	return &Negotiator{conf: conf, jvmOptions: jvmOptions, ownCache: true}
}

func (n *Negotiator) logIn() (_ *kerberos.Login, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.login != nil {
		return n.login, nil
	}
	var file jaas.File
	if path := n.conf.String(config.JavaSecurityAuthLoginConfig, jaas.Property(n.jvmOptions, config.JavaSecurityAuthLoginConfig)); path != "" {
		if file, err = jaas.Read(path, n.jvmOptions...); err != nil {
			return nil, err
		}
	}
	entry, found := file.Kerberos("StormClient")
	if !found && !n.ownCache {
		return nil, fmt.Errorf("the UI has no Kerberos login in the section StormClient of %s; add one, or set %s",
			config.JavaSecurityAuthLoginConfig, config.GustLogviewerSecret)
	}
	if !found {
		entry.Options = map[string]string{"useTicketCache": "true"}
	}
	n.login, err = kerberos.NewLogin(entry, jaas.Property(n.jvmOptions, krb5Property))
	return n.login, err
}

// Transport returns a transport that answers challenges. Unless onBehalfOf is the zero Caller, it asks with that caller's rights.
func (n *Negotiator) Transport(base http.RoundTripper, onBehalfOf Caller) http.RoundTripper {
	return negotiating{n, base, onBehalfOf}
}

type negotiating struct {
	negotiator *Negotiator
	base       http.RoundTripper
	caller     Caller
}

func (t negotiating) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.base.RoundTrip(r)
	if err != nil || answer.StatusCode != http.StatusUnauthorized || answer.Header.Get("WWW-Authenticate") != negotiate ||
		t.caller.Name != "" && answer.Header.Get(behalfHeader) == "" {
		return answer, err
	}
	reason := refusalText(answer)
	login, err := t.negotiator.logIn()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNegotiate, err)
	}
	for range 2 { // the server may have lost the key of the first ticket
		header, err := login.Negotiate(r.Context(), r.URL.Hostname())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNegotiate, err)
		}
		r := r.Clone(r.Context())
		r.Header.Set("Authorization", header)
		if t.caller.Name != "" {
			text, _ := json.Marshal(t.caller) //nolint:errchkjson // strings
			r.Header.Set(behalfHeader, base64.RawURLEncoding.EncodeToString(text))
		}
		if answer, err = t.base.RoundTrip(r); err != nil || answer.StatusCode != http.StatusUnauthorized {
			return answer, err
		}
		reason = refusalText(answer)
		login.Refused(r.URL.Hostname())
	}
	return nil, fmt.Errorf("%w: %s refuses %s: %s", ErrNegotiate, r.URL.Host, login.Principal(), reason)
}

// refusalText consumes a response, and returns its message.
func refusalText(answer *http.Response) string {
	defer answer.Body.Close() //nolint:errcheck // only read from
	var fault struct {
		Message string `json:"errorMessage"`
	}
	if text, err := io.ReadAll(io.LimitReader(answer.Body, 64<<10)); err != nil || json.Unmarshal(text, &fault) != nil || fault.Message == "" {
		return answer.Status
	}
	return fault.Message
}

// guardOnBehalf is Guard for a server that lets administrators ask on behalf of others, if its login is Kerberos.
func (l *Login) guardOnBehalf(next http.Handler) http.Handler {
	if l == nil || l.spnego == nil {
		return l.Guard(next)
	}
	guarded := l.Guard(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		encoded, asker := r.Header.Get(behalfHeader), CallerOf(r.Context())
		if encoded == "" {
			next.ServeHTTP(w, r)
			return
		}
		var caller Caller
		switch text, err := base64.RawURLEncoding.DecodeString(encoded); {
		case !asker.Among(l.spnego.admins, l.spnego.adminGroups):
			Fail(w, http.StatusForbidden, fmt.Sprintf("%s may not ask on behalf of others; add the UI's user to %s on the logviewer's machine, or set %s",
				asker.Principal, config.NimbusAdmins, config.GustLogviewerSecret))
		case err != nil || json.Unmarshal(text, &caller) != nil || caller.Name == "":
			Fail(w, http.StatusBadRequest, "the header "+behalfHeader+" is malformed")
		default:
			next.ServeHTTP(w, l.as(caller, r))
		}
	}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(behalfHeader, "accepted")
		guarded.ServeHTTP(w, r)
	})
}
