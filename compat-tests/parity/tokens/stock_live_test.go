// SPDX-License-Identifier: Apache-2.0

//go:build live

package tokens

import (
	"fmt"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/internal/stockjava"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestTokensAreInterchangeableWithStorms(t *testing.T) {
	r := newRig(t, nil)
	state := r.startZooKeeper()
	types := map[workertoken.Service]string{workertoken.Nimbus: "NIMBUS", workertoken.Supervisor: "SUPERVISOR", workertoken.DRPC: "DRPC_INVOCATIONS"}
	var questions [][]byte
	ask := func(verb string, service workertoken.Service, argument string) {
		questions = append(questions, fmt.Appendf(nil, "%d %s %s %s %s", r.conf.Int(config.StormZookeeperPort, 0), zooKeeperLogin, verb, types[service], argument))
	}
	for _, service := range workertoken.Services() {
		info := &storm.WorkerTokenInfo{UserName: "bob", TopologyId: "gust-1-1", SecretVersion: 7, ExpirationTimeMillis: time.Now().Add(time.Hour).UnixMilli()}
		token, key, err := workertoken.Issue(t.Context(), cluster.Gzip, service, info)
		testbed.Must(t, err)
		withoutKey, _, err := workertoken.Issue(t.Context(), cluster.Gzip, service, info)
		testbed.Must(t, err)
		batch := state.Batch()
		batch.AddTokenKey(t.Context(), service, info.TopologyId, info.SecretVersion, key)
		testbed.Must(t, batch.Commit(t.Context()))
		ask("verify", service, token)
		ask("verify", service, withoutKey)
		ask("issue", service, "storm-1-1")
	}
	answers := stockjava.Ask(t, "testdata/stock", "StockTokens", questions)
	for i, service := range workertoken.Services() {
		if good, bad := string(answers[3*i]), string(answers[3*i+1]); good != "bob" || bad != "refused" {
			t.Errorf("%v: Storm takes gust's token for %q, and one with another key for %q", service, good, bad)
		}
		token, err := workertoken.Parse(t.Context(), string(answers[3*i+2]))
		testbed.Must(t, err)
		password, user, id, err := workertoken.NewVerifier(state, service, time.Now).Password(token.User)
		if err != nil || password != token.Password || user != "alice" || id != "storm-1-1" {
			t.Errorf("%v: gust takes Storm's token for %q of %q, with the right password: %v, %v", service, user, id, password == token.Password, err)
		}
	}
}
