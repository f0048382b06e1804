// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates a word count whose regional Kafka spouts feed a kept field in another site.

package federation

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/internal/testbed/kafkawords"
)

func TestRegionalSpoutsContinueAfterAnUpdate(t *testing.T) {
	kafkatest.Need(t)
	hq := startSites(t, 4, map[string]string{"one": "localhost"}, "gust.update.healthy.secs: 1", "hq", "eu", "us")[0]
	t.Setenv("STORM_HOME", testbed.Need(t, testbed.Home))
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	jar, err := kafkawords.BuildJar(ctx, t.TempDir())
	testbed.Must(t, err)
	out := t.TempDir()
	jobs := map[string]*kafkawords.Job{}
	for site, host := range map[string]string{"eu": "127.0.0.2", "us": "127.0.0.3"} {
		jobs[site] = &kafkawords.Job{Name: "words", Jar: jar, Out: out, Broker: startRegionalKafka(t, host)}
		testbed.Must(t, jobs[site].Create(ctx))
		jobs[site].Begin(site)
	}
	jobs["eu"].Gust = func(_ context.Context, args ...string) (string, error) {
		return command(t, hq, strings.Join(args, " ")+` -c gust.topology.sites={"*":["eu","us"],"count":"hq"} -c gust.topology.regional=["lines","split"]`+
			` -c gust.topology.site.conf={"us":{"gust.kafka.spouts":{"*":{"bootstrap.servers":"`+jobs["us"].Broker.Plain+`"}}}}`), nil
	}
	for version := range 2 {
		testbed.Must(t, jobs["eu"].Fill(ctx, 100), jobs["us"].Fill(ctx, 100))
		_, err := jobs["eu"].Submit(ctx, "words.strategy=EARLIEST")
		testbed.Must(t, err, jobs["eu"].AwaitCommitted(ctx), jobs["us"].AwaitCommitted(ctx))
		// A gateway acks a tuple before the other site has counted it. Each site's words are unknown to the other job.
		for site, job := range jobs {
			var found kafkawords.Errors
			poll().Check(t, "the words of "+site, func() (bool, error) {
				wrong, err := job.Compare(ctx)
				found = wrong[site]
				return found.Lost == 0, err
			})
			if found.Twice > 0 {
				t.Errorf("version %d has counted %d words of %s twice", version+1, found.Twice, site)
			}
		}
	}
}
