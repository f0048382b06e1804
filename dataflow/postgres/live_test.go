// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pgtest"
)

type database struct {
	*pgtest.Server
	t       *testing.T
	address Server
}

func (d database) query(statements string) string {
	d.t.Helper()
	text, err := d.Query(d.t.Context(), statements)
	testbed.Must(d.t, err)
	return text
}

func (d database) expect(statement, want string) {
	d.t.Helper()
	if got := d.query(statement); got != want {
		d.t.Fatalf("%s: got %q, want %q", statement, got, want)
	}
}

func start(t *testing.T, statements string) database {
	t.Helper()
	testbed.Need(t, pgtest.Programs)
	server, err := pgtest.Start(t.Context())
	testbed.Must(t, err)
	t.Cleanup(server.Close)
	d := database{server, t, Server{URL: server.URL, Password: func() (string, error) { return pgtest.Password, nil }}}
	d.query(statements)
	return d
}

type pair struct {
	K int64
	V string
}

func open(t *testing.T, s dataflow.Sink[pair], task dataflow.Task, handle []byte) dataflow.TransactionalWriter[pair] {
	t.Helper()
	w, err := s.Open(t.Context(), task, handle)
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, w.Close()) })
	return w.(dataflow.TransactionalWriter[pair]) //nolint:errcheck // the sink is transactional
}

func prepare(t *testing.T, w dataflow.TransactionalWriter[pair], rows ...pair) []byte {
	t.Helper()
	testbed.Must(t, w.Write(rows, nil))
	handle, err := w.Prepare(1)
	testbed.Must(t, err)
	return handle
}

// The earlier writers are left open, like those of a process that is paused.
func TestAHandleIsCommittedOnce(t *testing.T) {
	d := start(t, `CREATE SCHEMA "a b"; CREATE TABLE "a b"."T;" (k bigint, v text)`)
	const all = `SELECT string_agg(v, '' ORDER BY k) FROM "a b"."T;"`
	s, task := Insert[pair](d.address, `"a b"."T;"`), dataflow.Task{JobID: "1"}
	paused := open(t, s, task, nil)
	exported := prepare(t, paused, pair{1, "a"})
	testbed.Must(t, paused.Write([]pair{{9, "lost"}}, nil))
	d.expect(all, "")
	open(t, s, task, exported)
	w := open(t, s, task, exported)
	if d.expect(all, "a"); paused.Commit(exported) == nil {
		t.Error("a replaced writer has committed")
	}
	testbed.Must(t, w.Commit(prepare(t, w, pair{2, "b"})))
	prepare(t, w, pair{9, "lost"})
	w = open(t, s, dataflow.Task{JobID: "1", Restored: true}, exported)
	handle := prepare(t, w, pair{3, "c"})
	open(t, s, dataflow.Task{JobID: "2", Restored: true, Copied: true}, nil)
	testbed.Must(t, w.Commit(handle))
	open(t, s, dataflow.Task{JobID: "2", Restored: true, Copied: true}, handle)
	d.expect(all, "abc")

	d.query(`DROP TABLE "a b".gust_commits`)
	if _, err := s.Open(t.Context(), task, handle); !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), "another database") {
		t.Error(err)
	}
}

func TestAHandleWithSeveralPartsIsWrittenAgain(t *testing.T) {
	const count = 5 * sendBytes / 100
	d := start(t, "CREATE TABLE t (k bigint CHECK (k >= 0), v text)")
	s, task := Insert[pair](d.address, "t"), dataflow.Task{JobID: "1"}
	w := open(t, s, task, nil)
	for k := range int64(count) {
		testbed.Must(t, w.Write([]pair{{k, fmt.Sprintf("%0100d", k)}}, nil))
	}
	w = open(t, s, task, prepare(t, w))
	d.expect("SELECT count(*) || ' ' || count(DISTINCT k) FROM t WHERE v::bigint = k", fmt.Sprint(count, count))

	// This part is refused after Write has returned.
	testbed.Must(t, w.Write([]pair{{-1, strings.Repeat("x", sendBytes)}}, nil))
	if _, err := w.Prepare(2); !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), "= (-1, xxx") {
		t.Errorf("got %.200v", err)
	}
}

func TestJobsAreExactAcrossKillsAndACrashOfTheServer(t *testing.T) {
	const count = 60000
	d := start(t, "CREATE TABLE log (k bigint, v text); CREATE TABLE latest (k bigint PRIMARY KEY, v text)")
	state, rows := new(engine.Memory), func() int {
		n, _ := strconv.Atoi(d.query("SELECT count(*) FROM log"))
		return n
	}
	run := func() *jobtest.Job {
		df := jobtest.New("test")
		pairs := dataflow.From(df, "in", dataflow.Generate(1, count, func(_ int, first int64, values []pair, _ []int64) {
			<-time.After(time.Duration(len(values)) * 100 * time.Microsecond) // so that the input outlasts the kills
			for i := range int64(len(values)) {
				values[i] = pair{(first + i) % 10, strconv.FormatInt(first+i, 10)}
			}
		}), dataflow.Tasks(1))
		dataflow.To(pairs, "log", Insert[pair](d.address, "log"))
		dataflow.To(pairs, "latest", Upsert[pair](d.address, "latest", "k"))
		return jobtest.Start(t, df, state, true)
	}
	for round := range 5 {
		before, job := rows(), run()
		job.Await("rows", func() bool { return rows() > min(before, count-1) })
		if round == 1 {
			d.Crash()
			job.Await("a reason", func() bool { return strings.Contains(job.Stats().Reason, "connect") })
			testbed.Must(t, d.Resume(t.Context()))
		}
		job.Kill()
	}
	job := run()
	job.Await("all rows", func() bool { return rows() >= count })
	job.Finish()
	d.expect("SELECT count(*) || ' ' || count(DISTINCT v) FROM log", fmt.Sprint(count, count))
	d.expect("SELECT count(*) || ' ' || min(v::int) FROM latest", fmt.Sprint(10, count-10))
}

func write[T any](t *testing.T, s dataflow.Sink[T], records ...T) error {
	t.Helper()
	df := jobtest.New("test")
	dataflow.To(dataflow.From(df, "in", dataflow.Slice(records)), "out", s)
	return jobtest.Start(t, df, nil, false).Wait()
}

func TestValuesArriveUnchanged(t *testing.T) {
	d := start(t, `CREATE TYPE mood AS ENUM ('fine'); CREATE TABLE t (text text, bytes bytea, missing int, at timestamptz, day date, span interval,
		tags text[], doc jsonb, mood mood, price numeric, ok bool, ratio float8, serial serial)`)
	type record struct {
		Text        string
		Bytes       []byte
		Missing     *int
		At, Day     time.Time
		Span        time.Duration
		Tags        []string
		Doc         map[string]int
		Mood, Price string
		OK          bool
		Ratio       float64
	}
	at := time.Date(2030, 1, 2, 0, 30, 0, 1000, time.FixedZone("", 3600))
	testbed.Must(t, write(t, Insert[record](d.address, "t"),
		record{"\\N\t'\r\n\\.é", []byte{0, '\\'}, nil, at, at, time.Minute, []string{`a"\`, ""}, map[string]int{"\n": 1}, "fine", "0.10", true, 0.1}))
	d.expect(`SELECT (text, bytes, at, day, span, tags, doc, mood, price, ok, ratio) = (E'\\N\t''\r\n\\.é', '\x005c'::bytea, '2030-01-01 23:30:00.000001Z'::timestamptz,
		'2030-01-02'::date, '1 minute'::interval, ARRAY['a"\', ''], '{"\n":1}'::jsonb, 'fine'::mood, 0.1, true, 0.1::float8) AND missing IS NULL FROM t`, "t")
}

func TestANullInAKeyAddsNoSecondRow(t *testing.T) {
	type row struct {
		K    *int64
		J, V int64
	}
	d := start(t, `CREATE TABLE plain (k bigint, j bigint, v bigint, UNIQUE (k, j), UNIQUE NULLS NOT DISTINCT (k, v));
		CREATE TABLE merged (k bigint, j bigint, v bigint, UNIQUE NULLS NOT DISTINCT (j, k) INCLUDE (v))`)
	if err := write(t, Upsert[row](d.address, "plain", "k", "j"), row{V: 7}); !errors.Is(err, errNullKey) || !strings.Contains(err.Error(), "V:7") {
		t.Error(err)
	}
	for v := range int64(2) {
		testbed.Must(t, write(t, Upsert[row](d.address, "merged", "k", "j"), row{V: v}))
	}
	d.expect("SELECT string_agg(v::text, ' ') FROM merged", "1")
}

func TestRefusalsNameTheirCause(t *testing.T) {
	d := start(t, `CREATE TABLE checked (k bigint PRIMARY KEY, v text CHECK (v <> 'bad')); CREATE TABLE narrow (k bigint, w text);
		CREATE TABLE deferred (k bigint UNIQUE DEFERRABLE INITIALLY DEFERRED, v text)`)
	wrong := Server{URL: d.URL + "?password=hunter2-wrong"}
	for want, s := range map[string]dataflow.Sink[pair]{
		"the record (k, v) = (1, bad)": Insert[pair](d.address, "checked"), "Failing row contains (1, bad)": Upsert[pair](d.address, "checked", "k"),
		"Key (k)=(1) already exists": Insert[pair](d.address, "deferred"), `column "v" does not exist`: Insert[pair](d.address, "narrow"),
		"the table none does not exist": Insert[pair](d.address, "none"), "no unique or exclusion constraint": Upsert[pair](d.address, "checked", "v"),
		"password authentication failed": Insert[pair](wrong, "checked"),
	} {
		if err := write(t, s, pair{2, "good"}, pair{1, "bad"}, pair{1, "bad"}); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
