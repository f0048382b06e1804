// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/testbed"
)

func expectHalt(t *testing.T, err error, want string) {
	t.Helper()
	if !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %.600v, want a halt with %q", err, want)
	}
}

// After the last row, several checkpoints without rows pass before the primary fails.
func TestAPromotedStandby(t *testing.T) {
	for _, lost := range []int{0, 1, 2} {
		t.Run(fmt.Sprint("ThatLacks", lost), func(t *testing.T) {
			primary := start(t, "CREATE TABLE t (k bigint, v text)")
			server, err := primary.StartStandby(t.Context())
			testbed.Must(t, err)
			t.Cleanup(server.Close)
			standby := database{Server: server, t: t}
			address := primary.address
			address.URL = strings.TrimSuffix(primary.URL, "/postgres") + "," + strings.TrimPrefix(standby.URL, "postgres://ann@")
			df := dataflow.New("test")
			in := dataflowtest.NewInput[pair]()
			dataflow.To(dataflow.From(df, "in", in), "out", Insert[pair](address, "t"))
			job := dataflowtest.Start(t, df)
			send := func(count int) {
				for range count {
					in.Send(pair{1, "a"})
					job.Drain()
				}
			}
			send(1)
			testbed.Until(t, "the row on the standby", func() bool { return standby.query("SELECT count(*) FROM t") == "1" })
			standby.Crash()
			send(lost)
			job.Drain()
			primary.Crash()
			testbed.Must(t, standby.Resume(t.Context()))

			job.Restart()
			if err := job.TryDrain(); errors.Is(err, engine.ErrHalted) || !strings.Contains(fmt.Sprint(err), "is a standby") {
				t.Errorf("before the promotion: %v", err)
			}
			standby.expect("SELECT pg_promote()", "t")
			in.Send(pair{2, "b"})
			if err := job.TryDrain(); lost > 0 {
				expectHalt(t, err, fmt.Sprintf("has committed %d transactions", 1+lost))
				standby.expect("SELECT count(*) FROM t", "1")
			} else {
				testbed.Must(t, err)
				standby.expect("SELECT count(*) FROM t", "2")
			}
		})
	}
}

// The commit of a checkpoint without rows can come after the first part of the next one has been sent.
func TestACheckpointWithoutRowsCommitsNothing(t *testing.T) {
	d := start(t, "CREATE TABLE t (k bigint, v text)")
	s := Insert[pair](d.address, "t")
	task := dataflow.Task{JobID: "1"}
	w := open(t, s, task, nil)
	testbed.Must(t, w.Commit(prepare(t, w, pair{1, "a"})))
	empty := prepare(t, w)
	testbed.Must(t, w.Write([]pair{{2, strings.Repeat("x", sendBytes)}}, nil), w.Flush(), w.Commit(empty))
	open(t, s, task, empty)
	d.expect("SELECT count(*) || ' ' || (SELECT number FROM gust_commits) FROM t", "1 1")

	d.query("DROP TABLE gust_commits")
	open(t, s, dataflow.Task{JobID: "2", Restored: true, Copied: true}, empty)
	_, err := s.Open(t.Context(), task, empty)
	expectHalt(t, err, "records only 0")
}

// The trigger records the size of each statement and the limits under which it ran.
func TestRecoverySendsPartsWithoutTimeLimits(t *testing.T) {
	const count = 5 * sendBytes / 1000
	d := start(t, `CREATE TABLE t (k bigint PRIMARY KEY, v text); CREATE TABLE statements (size bigint, limits text);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO statements SELECT sum(length(v)), current_setting('statement_timeout') || coalesce(current_setting('transaction_timeout', true), '0') FROM added;
			RETURN NULL; END $$;
		CREATE TRIGGER note AFTER INSERT ON t REFERENCING NEW TABLE AS added EXECUTE FUNCTION note();
		ALTER ROLE ann SET statement_timeout = '1min';
		DO $$ BEGIN ALTER ROLE ann SET transaction_timeout = '1min'; EXCEPTION WHEN undefined_object THEN END $$`)
	s := Upsert[pair](d.address, "t", "k")
	task := dataflow.Task{JobID: "1"}
	w := open(t, s, task, nil)
	for k := range int64(count) {
		testbed.Must(t, w.Write([]pair{{k, strings.Repeat("x", 1000)}}, nil))
	}
	open(t, s, task, prepare(t, w))
	d.expect("SELECT count(*) FROM t", strconv.Itoa(count))
	d.expect(fmt.Sprintf("SELECT (max(size) <= %d) || ' ' || max(limits) FROM statements", sendBytes), "true 00")
}
