// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file starts the broker and the site, has java/Lag.java submit, and reads the route and the command.

package kafkalag

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

const password = kafkatest.Password

func run(t *testing.T, argv ...string) {
	t.Helper()
	if text, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", argv, err, text)
	}
}

func submit(t *testing.T, s *gustcluster.Site, jars, dir string, listeners []string) {
	t.Helper()
	home := testbed.Need(t, testbed.Home)
	jar, spout := dir+"/lag.jar", jars+"/spout/*"
	run(t, "javac", "-nowarn", "-proc:none", "-d", dir+"/classes", "-cp", home+"/lib-worker/*:"+spout, "java/Lag.java")
	run(t, "jar", "cf", jar, "-C", dir+"/classes", ".")
	args := append(append([]string{dir, password}, listeners...), spout)
	_, err := harness.Submit(t.Context(), s.Dir, harness.Submission{Jar: jar, Path: jar + ":" + spout, Main: "Lag", Args: args})
	testbed.Must(t, err)
}

type lag struct {
	SpoutID, SpoutType, ErrorInfo string
	SpoutLagResult                json.RawMessage
}

func lagsOf(t *testing.T, s *gustcluster.Site, name string) (lags map[string]lag) {
	t.Helper()
	id, err := s.TopologyID(t.Context(), name)
	testbed.Must(t, err)
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/api/v1/topology/%s/lag", s.UIPort, id), nil)
	testbed.Must(t, err)
	answer, err := http.DefaultClient.Do(r)
	testbed.Must(t, err)
	text, err := io.ReadAll(answer.Body)
	testbed.Must(t, err, answer.Body.Close(), json.Unmarshal(text, &lags))
	if strings.Contains(string(text), password) {
		t.Errorf("the password is in %s", text)
	}
	return lags
}

func offsets(committed, head int) string {
	return fmt.Sprintf(`{"consumerCommittedOffset":%d,"logHeadOffset":%d,"lag":%d}`, committed, head, head-committed)
}

func TestLagOfRealSpouts(t *testing.T) {
	kafkatest.Need(t)
	gustcluster.Need(t, 3)
	dir := t.TempDir()
	broker, err := kafkatest.Start(t.Context(), kafkatest.Options{Dir: dir})
	testbed.Must(t, err)
	t.Cleanup(broker.Close)
	stores := fmt.Sprintf("gust.ui.lag.stores: [%s/key.p12, %[1]s/trust.pem]", dir)
	// The second topology gets no slot, so its offsets stand still.
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 1, More: []string{"ui.disable.spout.lag.monitoring: false", stores}})
	testbed.Must(t, s.Start(t.Context()))
	submit(t, s, broker.Jars, dir, []string{broker.Plain, broker.SASL, broker.TLS})

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var last lag
	if err := testbed.Await(ctx, "the spout's commit of all orders", 500*time.Millisecond, func() (bool, error) {
		last = lagsOf(t, s, "running")["reader"]
		return string(last.SpoutLagResult) == `{"orders":{"0":`+offsets(10, 10)+`,"1":`+offsets(20, 20)+`}}`, nil
	}); err != nil {
		t.Fatalf("%v: %s", err, last)
	}

	// Since the broker creates topics that are asked for, "missing" would show if gust let it.
	orders := `{"orders":{"0":` + offsets(4, 10) + `,"1":` + offsets(20, 20) + `},"payments":{"0":`
	all := orders + offsets(-1, 5) + "}}"
	lags := lagsOf(t, s, "waiting")
	for id, want := range map[string]string{
		"plain": all, "PLAIN": all, "SCRAM-SHA-256": all, "SCRAM-SHA-512": all, "certificate": all, "any name": all, "transactions": orders + offsets(-1, 0) + "}}",
		"GSSAPI": "Kerberos", "wrong password": "SASL_AUTHENTICATION_FAILED", "other name": "another name", "untrusted": "not trusted",
		"no TLS": "config.security.protocol", "pattern": "by a pattern",
	} {
		if got := lags[id]; got.SpoutID != id || got.SpoutType != "KAFKA" || !strings.Contains(string(got.SpoutLagResult)+got.ErrorInfo, want) {
			t.Errorf("%s: want %s, got %s", id, want, got)
		}
	}

	gust := testbed.Gust(t)
	text, err := exec.CommandContext(ctx, gust, "topology", "waiting", "--lag", "-c", fmt.Sprint("nimbus.thrift.port=", s.NimbusPort)).CombinedOutput()
	words := strings.Join(strings.Fields(string(text)), " ")
	if err == nil || !strings.Contains(words, "SCRAM-SHA-512 orders 0 10 4 6") || !strings.Contains(words, "not listed in gust.ui.lag.stores") {
		t.Errorf("gust topology --lag: %v\n%s", err, text)
	}
}
