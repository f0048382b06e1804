// SPDX-License-Identifier: Apache-2.0

// This file compares a dataflow's inserts into PostgreSQL with one plain COPY of the same rows.

package measure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/postgres"
	"github.com/gust-stream/gust/internal/testbed/pgtest"
)

// Both sides write at least insertedRows rows, in which a block of blockRows repeats.
const insertedRows, blockRows = 8_000_000, 10_000

type insertedRow struct {
	ID   int64
	Page string
	At   time.Time
}

func postgresInserts() Group {
	return Group{
		ID:   "postgres",
		Name: "inserts into PostgreSQL",
		Rows: []report.Row{{
			ID: "postgres-insert", Title: "rows that a dataflow inserts exactly once, beside a plain COPY", Stock: "postgres-insert copy",
			Gust: "postgres-insert gust", Unit: report.PerSecond, Factor: 0.7, Target: "at least 0.7",
		}},
		Measure: measureInserts,
	}
}

func measureInserts(ctx context.Context, r *Run) error {
	server, err := pgtest.Start(ctx)
	if err != nil {
		return err
	}
	defer server.Close()
	block := make([]insertedRow, blockRows)
	for i := range block {
		block[i] = insertedRow{int64(i) * 7919, "/shop/item/" + strconv.Itoa(i), time.UnixMilli(1.8e12 + int64(i)).UTC()}
	}
	sides := map[string]func(context.Context, *pgtest.Server, []insertedRow, int) error{"copy": copyRows, "gust": insertRows}
	sizes := map[string]int64{}
	for rep := range r.WorkerReps {
		for _, side := range []string{"copy", "gust"} {
			o, err := sampling{least: whole(insertedRows * r.FlowScale), first: sizes[side]}.take(func(rows int64) (rig.Outcome, error) {
				blocks := (rows + blockRows - 1) / blockRows
				return timeInserts(ctx, server, blocks*blockRows, func() error { return sides[side](ctx, server, block, int(blocks)) })
			})
			if err != nil {
				return fmt.Errorf("%s: %w", side, err)
			}
			sizes[side] = whole(o.Events / o.Seconds * aimedSample)
			r.Samples.Add("postgres-insert "+side, o.Events/o.Seconds)
			r.Say("run %d: %s: %.0f rows in %.1f s", rep+1, side, o.Events, o.Seconds)
		}
	}
	return nil
}

// timeInserts measures write, which must add so many rows to a new table.
func timeInserts(ctx context.Context, server *pgtest.Server, rows int64, write func() error) (o rig.Outcome, err error) {
	if _, err := server.Query(ctx, "DROP TABLE IF EXISTS views; CREATE TABLE views (id bigint, page text, at timestamptz); CHECKPOINT"); err != nil {
		return o, err
	}
	began := time.Now()
	if err := write(); err != nil {
		return o, err
	}
	o = rig.Outcome{Events: float64(rows), Seconds: time.Since(began).Seconds()}
	if count, err := server.Query(ctx, "SELECT count(*) FROM views"); count != strconv.FormatInt(rows, 10) {
		return o, errors.Join(err, fmt.Errorf("the table has %s rows, and not %d", count, rows))
	}
	return o, nil
}

func copyRows(ctx context.Context, server *pgtest.Server, block []insertedRow, blocks int) error {
	var text []byte
	for _, row := range block {
		text = fmt.Appendf(text, "%d\t%s\t%s\n", row.ID, row.Page, row.At.Format(time.RFC3339Nano))
	}
	parts := make([]io.Reader, blocks)
	for i := range parts {
		parts[i] = bytes.NewReader(text)
	}
	conn, err := server.Connect(ctx)
	if err != nil {
		return err
	}
	_, err = conn.CopyFrom(ctx, io.MultiReader(parts...), "COPY views FROM STDIN")
	return errors.Join(err, conn.Close(ctx))
}

func insertRows(ctx context.Context, server *pgtest.Server, block []insertedRow, blocks int) error {
	df := dataflow.New("inserts")
	rows := dataflow.From(df, "in", dataflow.Generate(1, int64(blocks*blockRows), func(_ int, first int64, values []insertedRow, _ []int64) {
		for i := range values {
			values[i] = block[(first+int64(i))%blockRows]
		}
	}), dataflow.Tasks(1))
	address := postgres.Server{URL: server.URL, Password: func() (string, error) { return pgtest.Password, nil }}
	dataflow.To(rows, "out", postgres.Insert[insertedRow](address, "views"))
	return df.Run(ctx, dataflow.RunOptions{})
}
