// SPDX-License-Identifier: Apache-2.0

package workertoken

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/zstdframe"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// world is a store of keys with a clock.
type world struct {
	keys  map[string]*storm.PrivateWorkerKey
	now   time.Time
	down  error
	reads int
}

func newWorld() (*world, *Verifier) {
	w := &world{keys: map[string]*storm.PrivateWorkerKey{}, now: time.Unix(1_800_000_000, 0)}
	return w, NewVerifier(w, Supervisor, func() time.Time { return w.now })
}

func (w *world) TokenKey(_ context.Context, service Service, id string, version int64) (*storm.PrivateWorkerKey, error) {
	w.reads++
	return w.keys[fmt.Sprint(service, "/", id, "/", version)], w.down
}

func (w *world) issue(tb testing.TB, format cluster.Format, service Service, id string) (credential string, token Token) {
	tb.Helper()
	info := &storm.WorkerTokenInfo{UserName: "alice", TopologyId: id, ExpirationTimeMillis: w.now.Add(time.Hour).UnixMilli()}
	credential, key, err := Issue(tb.Context(), format, service, info)
	if err == nil {
		token, err = Parse(tb.Context(), credential)
	}
	if err != nil {
		tb.Fatal(err)
	}
	w.keys[fmt.Sprint(service, "/", id, "/0")] = key
	return credential, token
}

func accepted(t *testing.T, v *Verifier, token Token) {
	t.Helper()
	password, principal, topology, err := v.Password(token.User)
	if err != nil || password != token.Password || principal != "alice" || topology != token.Info.TopologyId {
		t.Fatalf("the verifier returns %q, %q, %q, %v for %+v", password, principal, topology, err, token)
	}
}

func refused(t *testing.T, v *Verifier, token Token, why string) {
	t.Helper()
	if password, _, _, err := v.Password(token.User); password != "" || err == nil || !strings.Contains(err.Error(), why) {
		t.Fatalf("the verifier returns %q, %v, want %q", password, err, why)
	}
}

func TestTokenIsValidUntilItExpires(t *testing.T) {
	for _, format := range []cluster.Format{cluster.Gzip, cluster.Zstd, cluster.Plain} {
		w, v := newWorld()
		_, token := w.issue(t, format, Supervisor, "wc-1-1")
		accepted(t, v, token)
		w.now = w.now.Add(time.Hour - time.Millisecond)
		accepted(t, v, token)
		w.now = w.now.Add(time.Millisecond)
		refused(t, v, token, "it expired at 2027-01-15T09:00:00Z")
	}
}

func TestRemovedKeyIsNoticedDespiteTheCache(t *testing.T) {
	w, v := newWorld()
	_, token := w.issue(t, cluster.Gzip, Supervisor, "wc-1-1")
	accepted(t, v, token)
	accepted(t, v, token)
	if w.reads != 1 {
		t.Errorf("two logins cause %d reads", w.reads)
	}
	clear(w.keys)
	w.now = w.now.Add(recheckAfter)
	refused(t, v, token, "the topology was killed")
	w.down = errors.New("no connection")
	refused(t, v, token, "no connection")
}

func TestCachedKeyOutlastsAShortOutage(t *testing.T) {
	w, v := newWorld()
	_, token := w.issue(t, cluster.Gzip, Supervisor, "wc-1-1")
	_, unseen := w.issue(t, cluster.Gzip, Supervisor, "other-2-1")
	accepted(t, v, token)
	w.down, w.now = errors.New("no connection"), w.now.Add(maxUnconfirmed-recheckAfter)
	accepted(t, v, token)
	refused(t, v, unseen, "no connection")
	w.now = w.now.Add(recheckAfter)
	refused(t, v, token, "no connection")
}

// Storm's Nimbus stores a renewed key under the old version.
func TestOverwrittenKey(t *testing.T) {
	w, v := newWorld()
	_, old := w.issue(t, cluster.Gzip, Supervisor, "wc-1-1")
	accepted(t, v, old)
	w.now = w.now.Add(time.Minute)
	_, renewed := w.issue(t, cluster.Gzip, Supervisor, "wc-1-1")
	accepted(t, v, renewed)
	accepted(t, v, old)
	refused(t, NewVerifier(w, Supervisor, v.now), old, "its key has been replaced")
}

func TestChangedTokenHasAnotherPassword(t *testing.T) {
	w, v := newWorld()
	_, token := w.issue(t, cluster.Gzip, Supervisor, "wc-1-1")
	w.issue(t, cluster.Gzip, Supervisor, "other-2-1")
	for name, change := range map[string]func(*storm.WorkerTokenInfo){
		"user":     func(i *storm.WorkerTokenInfo) { i.UserName = "admin" },
		"topology": func(i *storm.WorkerTokenInfo) { i.TopologyId = "other-2-1" },
		"expiry":   func(i *storm.WorkerTokenInfo) { i.ExpirationTimeMillis++ },
		"version":  func(i *storm.WorkerTokenInfo) { i.SecretVersion++ },
	} {
		info := token.Info
		change(&info)
		encoded, err := cluster.Encode(t.Context(), &info)
		if err != nil {
			t.Fatal(err)
		}
		if password, _, _, _ := v.Password(base64.StdEncoding.EncodeToString(encoded)); password == token.Password {
			t.Errorf("the password also fits another %s", name)
		}
	}
	if len(v.cache) != 2 {
		t.Errorf("the cache has %d entries for two keys", len(v.cache))
	}
	_, forNimbus := w.issue(t, cluster.Gzip, Nimbus, "wc-1-1")
	if password, _, _, _ := v.Password(forNimbus.User); password == forNimbus.Password {
		t.Error("a supervisor accepts the token for Nimbus")
	}
}

func TestCacheIsBounded(t *testing.T) {
	w, v := newWorld()
	for i := range maxCached + 3 {
		v.remember(keyID{version: int64(i)}, cachedKey{asked: w.now.Add(time.Duration(i))})
	}
	if _, kept := v.cache[keyID{version: 2}]; kept || len(v.cache) != maxCached {
		t.Errorf("the cache has %d entries; an old one is kept: %v", len(v.cache), kept)
	}
}

func TestHolderFollowsRenewals(t *testing.T) {
	w, _ := newWorld()
	var h Holder
	login := h.Login(Supervisor)
	if _, _, ok := login(); ok {
		t.Error("there is a login without a token")
	}
	for range 2 {
		credential, token := w.issue(t, cluster.Gzip, Supervisor, "wc-1-1")
		if err := h.Set(t.Context(), map[string]string{"STORM_WORKER_TOKEN_SUPERVISOR": credential}); err != nil {
			t.Fatal(err)
		}
		if err := h.Set(t.Context(), map[string]string{"STORM_WORKER_TOKEN_SUPERVISOR": credential[:20]}); err == nil {
			t.Error("half a token is accepted")
		}
		if user, password, ok := login(); !ok || user != token.User || password != token.Password {
			t.Errorf("the login is %q, %q, %v", user, password, ok)
		}
	}
}

func TestTokensNeedACLsAndATransport(t *testing.T) {
	const digest = "org.apache.storm.security.auth.digest.DigestSaslTransportPlugin"
	acls := config.Conf{config.StormZookeeperAuthScheme: "digest"}
	both := config.Merge(acls, config.Conf{config.SupervisorThriftTransport: digest})
	for name, c := range map[string]struct {
		conf config.Conf
		want time.Duration
	}{
		"no transport": {acls, 0},
		"no ACLs":      {config.Conf{config.StormThriftTransport: digest}, 0},
		"waived":       {config.Merge(both, config.Conf{config.GustUnenforcedKeys: []any{config.SupervisorThriftTransport}}), 0},
		"both":         {both, 24 * time.Hour},
		"own lifetime": {config.Merge(both, config.Conf{LifetimeKey: int64(2)}), 2 * time.Hour},
	} {
		got, err := Lifetime(c.conf)
		if verifies := VerifierFor(c.conf, Supervisor).OrNil() != nil; got != c.want || err != nil || verifies != (got > 0) {
			t.Errorf("%s: the lifetime is %v, %v; a supervisor verifies: %v", name, got, err, verifies)
		}
	}
	if _, err := Lifetime(config.Merge(both, config.Conf{LifetimeKey: "a day"})); err == nil {
		t.Error("a lifetime that is no number is accepted")
	}
}

// bombs returns user names that are short, but expand far beyond the limit.
func bombs(tb testing.TB) []string {
	tb.Helper()
	zip := func(plain []byte) []byte {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		if _, err := w.Write(plain); errors.Join(err, w.Close()) != nil {
			tb.Fatal(err)
		}
		return packed.Bytes()
	}
	zeros := make([]byte, 1<<20)
	zstd, err := zstdframe.Encode(zeros)
	if err != nil {
		tb.Fatal(err)
	}
	encode := base64.StdEncoding.EncodeToString
	return []string{encode(zip(zeros)), encode(zstd), encode(zip(zip(zeros)))}
}

func TestExpansionIsLimited(t *testing.T) {
	for _, bomb := range bombs(t)[:2] {
		if _, err := decode(t.Context(), bomb, storm.NewWorkerTokenInfo()); !errors.Is(err, znode.ErrExpands) {
			t.Errorf("%d characters yield %v", len(bomb), err)
		}
	}
}

func FuzzPassword(f *testing.F) {
	w, v := newWorld()
	for _, format := range []cluster.Format{cluster.Gzip, cluster.Zstd, cluster.Plain} {
		credential, token := w.issue(f, format, Supervisor, "wc-1-1")
		for _, text := range append(bombs(f), credential, token.User) {
			raw, _ := base64.StdEncoding.DecodeString(text)
			f.Add(raw)
		}
	}
	f.Add([]byte("\x0b\x00\x01\x7f\xff\xff\xff\x00"))                     // a string of 2 GiB
	f.Add([]byte("\x0f\x00\x09\x0c\x7f\xff\xff\xff\x00"))                 // a list of as many structs
	f.Add(append(bytes.Repeat([]byte("\x0c\x00\x09"), maxBytes/5), 0x00)) // nested structs
	f.Fuzz(func(t *testing.T, raw []byte) {
		for _, text := range []string{string(raw), base64.StdEncoding.EncodeToString(raw)} {
			_, _ = Parse(t.Context(), text)
			if password, _, topology, err := v.Password(text); (err == nil) != (password != "") || err == nil && topology != "wc-1-1" {
				t.Errorf("the verifier returns %q, %q, %v", password, topology, err)
			}
		}
		if len(v.cache) > 1 {
			t.Errorf("the cache has %d entries for one key", len(v.cache))
		}
	})
}
