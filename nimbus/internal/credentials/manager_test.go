// SPDX-License-Identifier: Apache-2.0

package credentials_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap/zaptest"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/credentials"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// rig is a Manager with one submitted topology. It also stands for the plug-ins and for the other sites.
type rig struct {
	*credentials.Manager
	t        *testing.T
	state    *cluster.State
	topology *model.Topology
	now      time.Time
	renewer  func(map[string]string) error
	reported error
}

func newRig(t *testing.T) *rig {
	t.Helper()
	r := &rig{Manager: credentials.New(credentials.Config{TokenLifetime: 24 * time.Hour, RenewEvery: time.Hour}), t: t, now: time.Now()}
	r.state = parttest.ZooKeeper(t)()
	m, topology := parttest.Model()
	topology.Base.Owner, topology.Base.Principal = new("alice"), new("alice@EXAMPLE.COM")
	r.topology = topology
	r.Deps = credentials.Deps{
		Model: m, Store: r.state, Leader: parttest.Leader{}, Plugins: r, MultiSite: r, Log: zaptest.NewLogger(t), Now: func() time.Time { return r.now },
	}
	batch := r.state.Batch()
	batch.SetStorm(t.Context(), topology.ID, topology.Base)
	submitted := &storm.Credentials{Creds: map[string]string{"db": "one", "STORM_WORKER_TOKEN_NIMBUS": "the submitter's"}}
	testbed.Must(t, r.Stage(t.Context(), batch, &model.Submission{ID: topology.ID, State: topology, Creds: submitted}))
	testbed.Must(t, batch.Commit(t.Context()))
	return r
}

func (r *rig) ObtainCredentials(_ context.Context, request autocreds.Request) (map[string]string, error) {
	return request.Credentials, nil
}

func (r *rig) RenewCredentials(_ context.Context, request autocreds.Request) (map[string]string, error) {
	changed := maps.Clone(request.Credentials)
	return changed, r.renewer(changed)
}

func (r *rig) Renews() bool                                             { return r.renewer != nil }
func (r *rig) ReportRenewals(_ context.Context, err error)              { r.reported = err }
func (r *rig) Revise(context.Context, func(*model.Topology) bool) error { return nil }

func (r *rig) stored() map[string]string {
	r.t.Helper()
	stored, err := r.state.Credentials(r.t.Context(), r.topology.ID)
	testbed.Must(r.t, err)
	return stored.Creds
}

// valid reports whether daemons that have just started accept all three tokens among the credentials.
func (r *rig) valid(creds map[string]string) bool {
	return !slices.ContainsFunc(workertoken.Services(), func(service workertoken.Service) bool {
		token, err := workertoken.Parse(r.t.Context(), creds[workertoken.CredentialKey(service)])
		testbed.Must(r.t, err)
		key, err := r.state.TokenKey(r.t.Context(), service, r.topology.ID, token.Info.SecretVersion)
		testbed.Must(r.t, err)
		password, principal, id, _ := workertoken.NewVerifier(oneKey{key}, service, r.Now).Password(token.User)
		return password != token.Password || principal != "alice@EXAMPLE.COM" || id != r.topology.ID
	})
}

// oneKey answers at once, so that no pause of the test reaches the verifier's timeout.
type oneKey struct{ key *storm.PrivateWorkerKey }

func (k oneKey) TokenKey(context.Context, workertoken.Service, string, int64) (*storm.PrivateWorkerKey, error) {
	return k.key, nil
}

func (r *rig) versions(service workertoken.Service) []int64 {
	r.t.Helper()
	versions, err := r.state.TokenKeyVersions(r.t.Context(), service, r.topology.ID)
	testbed.Must(r.t, err)
	return versions
}

func (r *rig) after(d time.Duration) map[string]string {
	r.t.Helper()
	r.now = r.now.Add(d)
	testbed.Must(r.t, r.RenewAllTokens(r.t.Context()))
	return r.stored()
}

func TestTokensAreRenewedAtHalfTheirLifetime(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	first := r.stored()
	if !r.valid(first) || !maps.Equal(first, r.after(11*time.Hour)) {
		t.Fatal("the first tokens are invalid, or were renewed too soon")
	}
	second := r.after(2 * time.Hour)
	if maps.Equal(first, second) || !r.valid(second) || !r.valid(first) || second["db"] != "one" {
		t.Fatalf("after a renewal, the old tokens are valid: %v, the new ones: %v; the credentials are %v", r.valid(first), r.valid(second), second)
	}
	if !maps.Equal(second, r.after(11*time.Hour)) || r.valid(first) || !slices.Equal(r.versions(workertoken.DRPC), []int64{1}) {
		t.Errorf("after the first tokens have expired, the keys have the versions %v", r.versions(workertoken.DRPC))
	}
	if !r.valid(r.after(1000*time.Hour)) || !slices.Equal(r.versions(workertoken.DRPC), []int64{2}) {
		t.Errorf("after a long outage, the keys have the versions %v", r.versions(workertoken.DRPC))
	}
}

func TestMissingTokensAndKeysAreReplaced(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	testbed.Must(t, r.state.RemoveTokenKeys(t.Context(), workertoken.Supervisor, r.topology.ID))
	if r.valid(r.stored()) || !r.valid(r.after(0)) {
		t.Error("a token without a key was not replaced")
	}
	testbed.Must(t, r.state.RemoveCredentials(t.Context(), r.topology.ID))
	if !r.valid(r.after(0)) {
		t.Error("a topology without credentials got no tokens")
	}
}

func TestKeysEndWithTheirTopology(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	testbed.Must(t, r.Sweep(t.Context()))
	if !r.valid(r.stored()) {
		t.Fatal("a running topology has lost its keys")
	}
	nimbustest.Background(t, "manager", r.Run)
	testbed.Must(t, r.Model.ChangeAll(func() error {
		defer r.Model.Remove(r.topology.ID)
		batch := r.state.Batch()
		batch.RemoveStorm(r.topology.ID)
		return batch.Commit(t.Context())
	}))
	nimbustest.Until(t, "the keys are gone", func() bool {
		return !slices.ContainsFunc(workertoken.Services(), func(s workertoken.Service) bool { return len(r.versions(s)) > 0 })
	})
}

func TestFormerLeaderChangesNothing(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	before := r.stored()
	fenced := r.state.Fenced()
	fenced.SetFence("gone")
	r.Store, r.now = fenced, r.now.Add(13*time.Hour)
	if err := r.RenewAllTokens(t.Context()); !errors.Is(err, cluster.ErrFenced) || !maps.Equal(before, r.stored()) {
		t.Errorf("the renewal returns %v", err)
	}
	batch := r.state.Batch()
	batch.RemoveStorm(r.topology.ID)
	testbed.Must(t, batch.Commit(t.Context()))
	if err := r.Sweep(t.Context()); !errors.Is(err, cluster.ErrFenced) || !slices.Equal(r.versions(workertoken.Nimbus), []int64{0}) {
		t.Errorf("the sweep returns %v, and leaves the versions %v", err, r.versions(workertoken.Nimbus))
	}
}

func TestUploadDuringARenewalWins(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	testbed.Must(t, r.Add(t.Context(), r.topology.ID, map[string]string{"ticket": "old", "obsolete": "x"}))
	r.renewer = func(creds map[string]string) error {
		if len(creds) != 3 {
			t.Errorf("the renewer sees %v", creds)
		}
		delete(creds, "obsolete")
		maps.Copy(creds, map[string]string{"db": "renewed", "ticket": "renewed", "STORM_WORKER_TOKEN_DRPC": "the renewer's"})
		testbed.Must(t, r.Add(t.Context(), r.topology.ID, map[string]string{"db": "uploaded"}))
		return errors.New("another renewer has failed")
	}
	if err := r.RunRenewers(t.Context()); err == nil || r.reported == nil {
		t.Errorf("the round returns %v and reports %v", err, r.reported)
	}
	if got := workertoken.Without(r.stored()); !maps.Equal(got, map[string]string{"db": "uploaded", "ticket": "renewed"}) || !r.valid(r.stored()) {
		t.Errorf("the credentials are %v", r.stored())
	}
	if err := r.Add(t.Context(), r.topology.ID, map[string]string{"STORM_WORKER_TOKEN_DRPC": "x"}); err == nil {
		t.Error("a token can be uploaded")
	}
}

func TestCheckOwner(t *testing.T) {
	t.Parallel()
	_, topology := parttest.Model()
	topology.Base.Owner, topology.Base.Principal = new("alice"), new("alice@EXAMPLE.COM")
	for _, c := range []struct{ caller, named, want string }{
		{"", "", ""},
		{"alice", "", ""},
		{"admin", "alice", ""},
		{"admin", "alice@EXAMPLE.COM", ""},
		{"admin", "", "are for owner admin, but topology wc belongs to alice; name that owner with --user"},
		{"alice", "bob", "are for owner bob"},
		{"bob", "alice", "only its owner or an administrator may upload"},
	} {
		err := credentials.CheckOwner(topology, &storm.Credentials{TopoOwner: &c.named}, c.caller, c.caller == "admin")
		denied, _ := errors.AsType[*storm.AuthorizationException](err)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(denied.Msg, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
