// SPDX-License-Identifier: Apache-2.0

// This file passes requests on to the logviewers of the cluster's machines, so that a browser needs to reach only the UI.

package ui

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// maxSearching is how many hosts one search asks at once; maxFound bounds the bytes of all their answers.
	maxSearching = 16
	maxFound     = 32 << 20
	// maxSearches is how many searches of topologies run at once, each until its answer is read.
	maxSearches = 4
	// searchPatience is how long one host may keep the answers of all others back.
	searchPatience = 2 * time.Minute
	// hostsAge is how long a host counts as the cluster's without Nimbus being asked again.
	hostsAge = time.Minute
)

func (s *Server) logRoutes() map[string]route {
	routes := map[string]route{"GET /api/v1/topology/{id}/logs/search": {handler: s.searchTopology, right: httpd.SeeTopology}}
	for _, name := range []string{"files", "dumps", "page", "search", "download"} {
		routes["GET /api/v1/logs/{host}/"+name] = route{handler: s.passOn(name), right: httpd.SeeCluster}
	}
	routes["GET /api/v1/logs/{host}/deepSearch/{topology}"] = route{handler: s.passOn("deepSearch"), right: httpd.SeeCluster}
	return routes
}

// knownHosts are those of supervisors and Nimbuses when Nimbus last answered.
type knownHosts struct {
	mu    sync.Mutex
	names []string  // guarded by mu
	asked time.Time // guarded by mu
}

// ofCluster refuses a host that is not the cluster's. While Nimbus is away, when logs are wanted most, its last answer counts.
func (s *Server) ofCluster(ctx context.Context, host string) error {
	k := &s.hosts
	k.mu.Lock()
	known, fresh := slices.Contains(k.names, host), time.Since(k.asked) < hostsAge
	k.mu.Unlock()
	if known && fresh {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.HTTP.Timeout)
	defer cancel()
	info, err := s.clusterInfo(ctx)
	if err != nil && !known {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.asked = time.Now(); err == nil {
		k.names = supervisorHosts(info)
		for _, n := range info.Nimbuses {
			k.names = append(k.names, n.Host)
		}
	}
	if !slices.Contains(k.names, host) {
		return refuse(http.StatusNotFound, "no supervisor and no Nimbus has the host %q", host)
	}
	return nil
}

func supervisorHosts(info *storm.ClusterSummary) (hosts []string) {
	for _, v := range info.Supervisors {
		hosts = append(hosts, v.Host)
	}
	return hosts
}

// askLogviewer gives an answer that is a success. Nothing of r goes along but its caller, its query and a Range.
func (s *Server) askLogviewer(ctx context.Context, r *http.Request, host, route string, query url.Values) (*http.Response, error) {
	query.Del("callback")
	query.Del(httpd.DoAsUser) // The caller is already that user.
	out, err := http.NewRequestWithContext(ctx, http.MethodGet, s.cfg.logviewer.link(host, route+"?"+query.Encode()), http.NoBody)
	if err != nil {
		return nil, refuse(http.StatusBadGateway, "%q is not a valid host name", host)
	}
	if span := r.Header.Get("Range"); span != "" {
		out.Header.Set("Range", span)
	}
	caller := httpd.CallerOf(ctx)
	if caller.Name != "" && s.cfg.logSecret != "" {
		s.cfg.logSecret.Vouch(out, caller, time.Now())
	}
	// One for each request: it follows no redirect, asks no proxy, and leaves nothing behind.
	way := &http.Transport{
		DialContext: (&net.Dialer{Timeout: s.cfg.HTTP.Timeout}).DialContext, TLSHandshakeTimeout: s.cfg.HTTP.Timeout,
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: 64 << 10,
	}
	if out.URL.Scheme == "https" {
		if way.TLSClientConfig, err = logviewerTLS(s.cfg.conf); err != nil {
			return nil, refuse(http.StatusBadGateway, "TLS to logviewers: %v", err)
		}
	}
	var transport http.RoundTripper = way
	if caller.Name != "" && s.cfg.logSecret == "" {
		transport = s.cfg.logLogin.Transport(way, caller)
	}
	answer, err := transport.RoundTrip(out)
	if errors.Is(err, httpd.ErrNegotiate) {
		return nil, refuse(http.StatusBadGateway, "the UI cannot log in to %s: %v", out.URL.Host, err)
	}
	if err != nil {
		return nil, refuse(http.StatusBadGateway, "no answer from %s; does gust logviewer run there? %v", out.URL.Host, err)
	}
	if answer.StatusCode == http.StatusOK || answer.StatusCode == http.StatusPartialContent {
		return answer, nil
	}
	defer answer.Body.Close() //nolint:errcheck // only read from
	return nil, refusalOf(answer, out.URL.Host)
}

func refusalOf(answer *http.Response, address string) error {
	var fault struct {
		Message string `json:"errorMessage"`
	}
	if json.NewDecoder(io.LimitReader(answer.Body, 64<<10)).Decode(&fault) != nil || fault.Message == "" {
		fault.Message = "the logviewer answers " + answer.Status
	}
	status, err := strconv.Atoi(answer.Header.Get(httpd.StatusHeader))
	if err != nil {
		status = answer.StatusCode
	}
	switch status {
	case http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusRequestedRangeNotSatisfiable:
		return refuse(status, "%s", fault.Message)
	case http.StatusUnauthorized:
		return refuse(http.StatusBadGateway, "%s cannot identify the caller; that requires %s and %s: %s", address, config.UiFilter, config.GustLogviewerSecret, fault.Message)
	}
	return refuse(http.StatusBadGateway, "%s: %s", address, fault.Message)
}

// logviewerTLS believes whom the UI's trust store vouches for, or without one the system. It shows the UI's own certificate to who asks.
func logviewerTLS(conf config.Conf) (_ *tls.Config, err error) {
	var roots *x509.CertPool
	if path := conf.String(config.UiHttpsTruststorePath, ""); path != "" {
		if roots, err = (keystore.File{Path: path, Password: conf.String(config.UiHttpsTruststorePassword, "")}).Trusted(); err != nil {
			return nil, err
		}
	}
	own := func(*tls.CertificateRequestInfo) (_ *tls.Certificate, err error) {
		var pair tls.Certificate
		if path := conf.String(config.UiHttpsKeystorePath, ""); path != "" {
			pair, err = keystore.File{Path: path, Password: conf.String(config.UiHttpsKeystorePassword, "")}.Key()
		}
		return &pair, err
	}
	// Without a voucher a logviewer would take that certificate for the caller's, and give everybody what the UI's name may read.
	if conf.String(config.GustLogviewerSecret, "") == "" || conf.String(config.UiFilter, "") == "" {
		own = nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, GetClientCertificate: own}, nil
}

// passOn serves a route by the logviewer's of that name. Its answer never says what type it is of: a machine that calls itself a
// supervisor must not get a page into the UI's origin.
func (s *Server) passOn(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, host, route := r.Context(), r.PathValue("host"), name
		if id := r.PathValue("topology"); id != "" {
			route += "/" + encoded(id)
		}
		if err := s.ofCluster(ctx, host); err != nil {
			fail(w, r, err)
			return
		}
		answer, err := s.askLogviewer(ctx, r, host, route, r.URL.Query())
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(s.cfg.HTTP.Timeout)) // a search takes long; a lost peer shows below
		if err != nil {
			fail(w, r, err)
			return
		}
		defer answer.Body.Close() //nolint:errcheck // only read from
		for _, key := range []string{"Content-Length", "Content-Range", "Accept-Ranges"} {
			w.Header()[key] = answer.Header[key]
		}
		w.Header().Set("Cache-Control", "no-cache, no-store")
		w.Header().Set("Content-Type", "application/json;charset=utf-8")
		if name == "download" {
			_, params, _ := mime.ParseMediaType(answer.Header.Get("Content-Disposition")) // then the browser makes a name up
			w.Header().Set("Content-Type", "application/octet-stream")
			w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": params["filename"]}))
		}
		w.WriteHeader(answer.StatusCode)
		_, _ = io.Copy(httpd.Flowing(w, 2*s.cfg.HTTP.Timeout), answer.Body) // the caller finds fewer bytes than the length says
	}
}

// hostFound is one host's part of a search.
type hostFound struct {
	Host  string            `json:"host"`
	Ports []json.RawMessage `json:"ports"`
	Error string            `json:"error,omitempty"`
}

func (s *Server) searchTopology(w http.ResponseWriter, r *http.Request) {
	select {
	case s.searches <- struct{}{}:
		defer func() { <-s.searches }()
	default:
		w.Header().Set("Retry-After", "10")
		fail(w, r, refuse(http.StatusServiceUnavailable, "%d topology searches are already running; try again, or search one host", maxSearches))
		return
	}
	hosts, err := s.hostsToSearch(r)
	if err != nil {
		fail(w, r, err)
		return
	}
	found := make([]hostFound, len(hosts))
	var group errgroup.Group
	group.SetLimit(maxSearching)
	for i, host := range hosts {
		group.Go(func() error {
			found[i] = hostFound{Host: host, Ports: []json.RawMessage{}}
			if ports, err := s.searchHost(r, host, maxFound/int64(len(hosts))); err != nil {
				found[i].Error = err.Error()
			} else {
				found[i].Ports = append(found[i].Ports, ports...)
			}
			return nil
		})
	}
	_ = group.Wait()                                                                           // none fails
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(2 * s.cfg.HTTP.Timeout)) // the search may have used up the first
	_ = reply(w, http.StatusOK, object{"hosts": found}, "")                                    // a peer that is gone needs no answer
}

func (s *Server) hostsToSearch(r *http.Request) (hosts []string, err error) {
	if r.URL.Query().Get("search-string") == "" {
		return nil, refuse(http.StatusBadRequest, "search-string is required")
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.HTTP.Timeout)
	defer cancel()
	info, err := s.clusterInfo(ctx)
	if err != nil {
		return nil, err
	}
	hosts = supervisorHosts(info)
	if r.URL.Query().Get("all-hosts") != "true" {
		executors, err := s.executors(ctx, r.PathValue("id"))
		if err != nil {
			return nil, err
		}
		// The gateway, at which another site's executors seem to run, is no supervisor.
		hosts = slices.DeleteFunc(hosts, func(host string) bool {
			return !slices.ContainsFunc(executors, func(e *storm.ExecutorSummary) bool { return e.Host == host })
		})
	}
	slices.Sort(hosts)
	return slices.Compact(hosts), nil
}

func (s *Server) searchHost(r *http.Request, host string, maxBytes int64) (ports []json.RawMessage, err error) {
	ctx, cancel := context.WithTimeout(r.Context(), searchPatience)
	defer cancel()
	query := r.URL.Query()
	query.Del("port")
	answer, err := s.askLogviewer(ctx, r, host, "deepSearch/"+encoded(r.PathValue("id")), query)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && err != nil {
		return nil, fmt.Errorf("the search timed out after %v; search this host alone", searchPatience)
	}
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close() //nolint:errcheck // only read from
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxBytes)).Decode(&ports); err != nil {
		return nil, fmt.Errorf("read at most %d bytes of matches; ask for fewer: %w", maxBytes, err)
	}
	return ports, nil
}
