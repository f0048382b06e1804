// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

import (
	"database/sql"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgtype"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestFieldsAndColumnsOfDifferentTypes(t *testing.T) {
	d := start(t, `CREATE TABLE t (raw bytea, whole int, count text, flag text, at text, price numeric, most float8, doc jsonb, span interval, none date)`)
	type record struct {
		Raw   *string
		Whole float64
		Count *int
		Flag  bool
		At    time.Time
		Price float32
		Most  float64
		Doc   *string
		Span  *time.Duration
		None  *time.Time
	}
	r := record{new(`\x41`), 2, new(5), true, time.Unix(1, 0).In(time.FixedZone("", 3600)), 0.1, math.Inf(1), new("[1]"), new(time.Minute), nil}
	testbed.Must(t, write(t, Insert[record](d.address, "t"), r))
	d.expect("SELECT concat_ws(' ', encode(raw, 'hex'), whole, count, flag::text, at, price, most, doc, span, none) FROM t",
		"5c783431 2 5 true 1970-01-01T00:00:01Z 0.1 Infinity [1] 00:01:00")
	r.Whole = 1.5
	if err := write(t, Insert[record](d.address, "t"), r); !strings.Contains(fmt.Sprint(err), `integer: "1.5"`) {
		t.Errorf("a fraction for a column of integers: %v", err)
	}
}

// stored writes a value into a column of the given type. It returns the column's text or the error, and then any warning.
func stored[V any](d database, columnType string, value V) string {
	type row struct{ V V }
	d.query("DROP TABLE IF EXISTS one; CREATE TABLE one (v " + columnType + ")")
	core, log := observer.New(zap.WarnLevel)
	opened, err := Insert[row](d.address, "one").Open(d.t.Context(), dataflow.Task{Log: zap.New(core)}, nil)
	if err != nil {
		return "refused: " + err.Error()
	}
	w, _ := opened.(dataflow.TransactionalWriter[row])
	defer func() { testbed.Must(d.t, w.Close()) }()
	if err = w.Write([]row{{value}, {value}}, nil); err == nil {
		_, err = w.Prepare(1)
	}
	if err != nil {
		return "refused: " + err.Error()
	}
	testbed.Must(d.t, w.Commit(nil))
	return d.query("SET timezone = UTC; SELECT coalesce(v::text, 'NULL') FROM one") + strings.Repeat(" rounded", log.Len())
}

func TestWrappedValuesFollowTheRulesOfPlainOnes(t *testing.T) {
	d := start(t, "CREATE DOMAIN price AS numeric(6, 2); CREATE TYPE mood AS ENUM ('fine')")
	type named struct {
		uuid.UUID
		Name string
	}
	type peer struct {
		netip.Addr
		Port int
	}
	at := time.Date(2030, 1, 2, 0, 30, 0, 1999, time.FixedZone("", 3600))
	for i, c := range [][2]string{
		{stored(d, "bigint", sql.NullFloat64{Float64: 19.99, Valid: true}), "refused"},
		{stored(d, "bigint", pgtype.Float8{Float64: 19.99, Valid: true}), "refused"},
		{stored(d, "bigint[]", []float64{19.99}), "refused"},
		{stored[any](d, "bigint", 19.99), "refused"},
		{stored(d, "bigint[]", []*float64{new(20.0), nil}), "{20,NULL}"},
		{stored(d, "bigint", sql.NullFloat64{Float64: 1}), "NULL"},
		{stored(d, "bytea", sql.NullString{String: `\x41`, Valid: true}), `\x5c783431`},
		{stored(d, "bytea[]", []string{`\x41`}), `{"\\x5c783431"}`},
		{stored(d, "interval", sql.Null[time.Duration]{V: time.Minute, Valid: true}), "00:01:00"},
		{stored(d, "text", sql.NullTime{Time: at, Valid: true}), "2030-01-01T23:30:00.000001Z"},
		{stored(d, "timestamp", at), "2030-01-02 00:30:00.000001"},
		{stored(d, "timestamptz", at.AddDate(-2030, 0, 0)), "0001-01-01 23:30:00.000001+00 BC"},
		{stored(d, "date[]", []time.Time{at}), "{2030-01-02}"},
		{stored(d, "text[]", [][]string{{"NULL", ""}, {`"\`, "\n"}}), "{{\"NULL\",\"\"},{\"\\\"\\\\\",\"\n\"}}"},
		{stored(d, "int[]", [][]int{{}}), "refused"},
		{stored(d, "mood[]", []string{"fine"}), "{fine}"},
		{stored(d, "jsonb", []int(nil)), "NULL"},
		{stored(d, "jsonb", []byte("[1]")), "[1]"},
		{stored(d, "text", peer{netip.IPv6Loopback(), 443}), "refused"},
		{stored(d, "text", named{uuid.Max, "ann"}), "refused"},
		{stored(d, "inet", netip.MustParseAddr("::1")), "::1/128"},
		{stored(d, "text", &url.URL{Scheme: "a", Host: "b"}), "a://b"},
		{stored(d, "numeric", new(big.Int).Lsh(big.NewInt(1), 70)), "1180591620717411303424"},
		{stored(d, "price", big.NewRat(1999, 100)), "19.99"},
		{stored(d, "price[]", []*big.Rat{big.NewRat(1, 8)}), "refused"},
		{stored(d, "numeric", big.NewRat(1, 3)), "refused"},
		{stored(d, "price", 0.125), "0.13 rounded"},
		{stored(d, "price", "1.2500"), "1.25"},
		{stored(d, "price", "125e-3"), "0.13 rounded"},
		{stored(d, "numeric(5, -2)", 149), "100 rounded"},
		{stored(d, "real", 0.1234567), "0.1234567"},
		{stored(d, "real", 1<<24+1), "1.6777216e+07 rounded"},
		{stored(d, "float8", 1<<53+1), "9.007199254740992e+15 rounded"},
		{stored(d, "timestamptz(3)", at), "2030-01-01 23:30:00+00 rounded"},
		{stored(d, "interval(0)", 1400*time.Millisecond), "00:00:01 rounded"},
	} {
		if got, _, _ := strings.Cut(c[0], ": "); got != c[1] {
			t.Errorf("case %d: got %s, want %s", i, c[0], c[1])
		}
	}
}

// Summer time begins on 29 March, so the next day begins at 23:00 on that date in UTC.
func TestResultsKeepTheirKeysAndDates(t *testing.T) {
	type visit struct{ user, page string }
	type event struct {
		Time time.Time
		User string
	}
	d := start(t, `CREATE TABLE days (operator text, key jsonb, start date, "end" timestamp, value bigint, UNIQUE (key, start))`)
	london, err := time.LoadLocation("Europe/London")
	testbed.Must(t, err)
	noon := time.Date(2026, 3, 29, 12, 0, 0, 0, time.UTC)
	df := jobtest.New("test")
	events := dataflow.From(df, "in", dataflow.Slice([]event{{noon, "ann"}, {noon, "bob"}, {noon.AddDate(0, 0, 1), "ann"}}),
		dataflow.EventTime(func(e event) time.Time { return e.Time }, 0))
	visits := dataflow.KeyBy(events, func(e event) visit { return visit{e.User, "home"} })
	dataflow.To(dataflow.Aggregate(visits, "count", dataflow.Days(london), dataflow.Count[event]()), "out",
		Upsert[dataflow.Result[visit, int64]](d.address, "days", "key", "start"))
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	d.expect(`SELECT string_agg(concat_ws(' ', key->>'user', start, "end"), ', ' ORDER BY key, start) FROM days`,
		"ann 2026-03-29 2026-03-29 23:00:00, ann 2026-03-30 2026-03-30 23:00:00, bob 2026-03-29 2026-03-29 23:00:00")
}

func TestUnexportedFieldsOutsideAKeyAreLeftOut(t *testing.T) {
	type token struct{ secret string }
	type login struct{ Token token }
	d := start(t, "CREATE TABLE logins (token jsonb UNIQUE)")
	if got := stored(d, "jsonb", token{"a"}); got != "{}" {
		t.Errorf("got %s", got)
	}
	if err := write(t, Upsert[login](d.address, "logins", "token"), login{}); !strings.Contains(fmt.Sprint(err), "field Token: postgres.token has no exported") {
		t.Errorf("all records would have one key: %v", err)
	}
}
