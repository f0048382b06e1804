// SPDX-License-Identifier: Apache-2.0

// This file decides whether a request may be made: by this caller, and from where it comes.

package ui

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/thrift/storm"
)

const tokenHeader = "X-Csrf-Token"

// admit refuses what the caller may not ask, and turns a site/name in the path into an id.
func (s *Server) admit(ctx context.Context, route route, r *http.Request) error {
	if route.anyUser {
		return nil
	}
	caller := httpd.CallerOf(ctx)
	if route.isAction() {
		if !s.cfg.conf.Bool(config.UiActionsEnabled, true) {
			return refuse(http.StatusForbidden, "actions are turned off by %s", config.UiActionsEnabled)
		}
		if ofBrowser(r) && !hmac.Equal([]byte(r.Header.Get(tokenHeader)), []byte(s.token(caller))) {
			return refuse(http.StatusForbidden, "an action from a browser needs the csrfToken of /api/v1/session in the header %s", tokenHeader)
		}
	}
	// No id has a slash. Routes that read the cluster state look a name up there, so that without an authorizer they need no Nimbus.
	if name := r.PathValue("id"); strings.Contains(name, "/") && (route.since == "" || s.cfg.Authorizer != nil) {
		summary, err := s.nimbus().GetTopologySummaryByName(ctx, name)
		if err != nil {
			return err
		}
		r.SetPathValue("id", summary.ID)
	}
	ok, err := s.may(ctx, route.right, r.PathValue("id"))
	if err == nil && !ok {
		err = refuse(http.StatusForbidden, "UI request '%s %s' for '%s' user is not authorized", r.Method, r.URL.EscapedPath(), caller.Name)
	}
	return err
}

// may says whether the caller has a right; id is the topology that it is about, or "". One that has ended is left to administrators.
func (s *Server) may(ctx context.Context, right httpd.Right, id string) (bool, error) {
	caller := httpd.CallerOf(ctx)
	if id == "" || !s.cfg.Authorizer.NeedsTopology() {
		if ok := s.cfg.Authorizer.Permits(ctx, caller, right, nil); ok || id == "" {
			return ok, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.HTTP.Timeout) // that of a stream is long
	defer cancel()
	text, err := s.nimbus().GetTopologyConf(ctx, id)
	if _, denied := errors.AsType[*storm.AuthorizationException](err); denied {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	conf, err := s.confs.read(text)
	return err == nil && s.cfg.Authorizer.Permits(ctx, caller, right, conf.values), err
}

// seen gives a function that says whether the caller may see a topology, for one request that lists many. In doubt he may not.
// A doubt is not remembered, but Nimbus is left alone for a moment after it.
func (s *Server) seen(ctx context.Context) func(id string) bool {
	known, doubted := map[string]bool{}, time.Time{}
	return func(id string) bool {
		if ok, asked := known[id]; asked || time.Since(doubted) < pollEvery {
			return ok
		}
		ok, err := s.may(ctx, httpd.SeeTopology, id)
		if _, ended := errors.AsType[*storm.NotAliveException](err); ended {
			ok, err = s.seesLaterVersion(ctx, id)
		}
		if err == nil {
			known[id] = ok
		} else {
			doubted = time.Now()
		}
		return ok
	}
}

// seesLaterVersion reports whether an id is that of an earlier version of a running topology which the caller may see.
func (s *Server) seesLaterVersion(ctx context.Context, id string) (bool, error) {
	asking, cancel := context.WithTimeout(ctx, s.cfg.HTTP.Timeout)
	defer cancel()
	history, err := update.HistoryCall().Ask(asking, s.nimbus(), update.Query{Topology: id})
	current := slices.IndexFunc(history.Versions, func(v update.Version) bool { return v.Number == history.Current })
	if err != nil || current < 0 || !slices.ContainsFunc(history.Versions, func(v update.Version) bool { return v.ID == id }) {
		return false, asking.Err() // Any other error means that there is no such topology, or no such call.
	}
	return s.may(ctx, httpd.SeeTopology, history.Versions[current].ID)
}

// principal returns the name under which Nimbus knows the caller, or "" without a login. That is the principal, as with Storm's UI, unless
// storm.principal.tolocal would map it to another user than the login has.
func (c Config) principal(ctx context.Context) string {
	caller := httpd.CallerOf(ctx)
	if caller.Principal != caller.Name && c.mapper != nil {
		if user, err := c.mapper.ToLocal(ctx, caller.Principal); err != nil || user != caller.Name {
			return caller.Name
		}
	}
	return cmp.Or(caller.Principal, caller.Name)
}

// ofBrowser tells a browser, which any page can send here, from a script. Origin is missing in a GET, and Sec-Fetch-Site over plain HTTP,
// so the last test is needed for an image whose address is that of restartworker. No page can take these headers away.
func ofBrowser(r *http.Request) bool {
	has := func(name string) bool { return len(r.Header.Values(name)) > 0 }
	return has("Origin") || has("Sec-Fetch-Site") || strings.HasPrefix(r.UserAgent(), "Mozilla/") && has("Accept-Language")
}

// token is valid for one user, until this server ends.
func (s *Server) token(caller httpd.Caller) string {
	mac := hmac.New(sha256.New, s.secret)
	mac.Write([]byte(caller.Name))
	return hex.EncodeToString(mac.Sum(nil))
}

// session is what a page needs before all else. It asks nobody, so it answers while Nimbus does not.
func (s *Server) session(ctx context.Context, _ *http.Request) (any, error) {
	return object{
		"user": user(ctx), "csrfToken": s.token(httpd.CallerOf(ctx)), "actionsEnabled": s.cfg.conf.Bool(config.UiActionsEnabled, true),
		"title": s.cfg.conf[config.UiTitle], "site": s.cfg.conf[config.GustSiteName],
	}, nil
}

// user is the caller's name, or null.
func user(ctx context.Context) any {
	if name := httpd.CallerOf(ctx).Name; name != "" {
		return name
	}
	return nil
}
