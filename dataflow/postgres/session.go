// SPDX-License-Identifier: Apache-2.0

package postgres

// This file has the statements of a sink.

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gust-stream/gust/dataflow"
)

// target says where rows go. It is part of a handle, because an upgrade may change it.
type target struct {
	// Table and Commits are quoted names, once the sink has looked up the table.
	Table   string   `json:"table"`
	Commits string   `json:"commits"`
	Columns []string `json:"columns"`
	Key     []string `json:"key,omitempty"`
}

func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// list formats each quoted name, and joins the results.
func list(format string, names []string) string {
	parts := make([]string, len(names))
	for i, name := range names {
		parts[i] = fmt.Sprintf(format, quote(name))
	}
	return strings.Join(parts, ", ")
}

type session struct {
	ctx  context.Context //nolint:containedctx // it interrupts the calls of dataflow.Writer, which take none
	conn *pgconn.PgConn
	// staged says that the open transaction has the temporary table for upserts.
	staged bool
}

func (s *session) run(statements string) error { return s.conn.Exec(s.ctx, statements).Close() }

// query returns the first row of a result, or nil.
func (s *session) query(statement string, args ...string) ([][]byte, error) {
	values := make([][]byte, len(args))
	for i, arg := range args {
		values[i] = []byte(arg)
	}
	result := s.conn.ExecParams(s.ctx, statement, values, nil, nil, nil).Read()
	if len(result.Rows) == 0 {
		return nil, result.Err
	}
	return result.Rows[0], result.Err
}

// resolve looks up the table, creates the table of commits beside it, and returns the types of the columns.
func (s *session) resolve(t *target) (oids []uint32, err error) {
	row, err := s.query(`SELECT n.nspname, c.relname, pg_catalog.to_regclass(pg_catalog.quote_ident(n.nspname) || '.gust_commits')
		FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = pg_catalog.to_regclass($1)`, t.Table)
	if err != nil {
		return nil, fmt.Errorf("look up the table %s: %w", t.Table, err)
	}
	if row == nil {
		return nil, fmt.Errorf("the table %s does not exist", t.Table)
	}
	schema := quote(string(row[0]))
	t.Table, t.Commits = schema+"."+quote(string(row[1])), schema+".gust_commits"
	if create := "CREATE TABLE IF NOT EXISTS " + t.Commits + " (writer text PRIMARY KEY, number bigint NOT NULL)"; row[2] == nil {
		// The lock keeps two sinks from creating it at once.
		if err := s.run("SELECT pg_catalog.pg_advisory_xact_lock(1735750516); " + create); err != nil {
			return nil, fmt.Errorf("%w; have an administrator run this statement, and grant SELECT, INSERT and UPDATE on that table: %s", err, create)
		}
	}
	described, err := s.conn.Prepare(s.ctx, "", "SELECT "+list("%s", t.Columns)+" FROM "+t.Table, nil)
	if err != nil {
		return nil, fmt.Errorf("match the records' fields to the table %s: %w", t.Table, err)
	}
	for _, field := range described.Fields {
		oids = append(oids, field.DataTypeOID)
	}
	return oids, nil
}

// mergesNulls reports whether an upsert finds a row whose key has a null. Servers before version 15 lack the column that says so.
func (s *session) mergesNulls(t *target) (bool, error) {
	key, err := json.Marshal(t.Key)
	if err != nil {
		return false, err
	}
	row, err := s.query(`SELECT 1 FROM pg_catalog.pg_index i WHERE indrelid = pg_catalog.to_regclass($1) AND pg_catalog.to_jsonb(i) @> '{"indnullsnotdistinct": true}'
		AND (SELECT pg_catalog.jsonb_agg(attname) @> $2::jsonb AND pg_catalog.jsonb_agg(attname) <@ $2::jsonb FROM pg_catalog.pg_attribute
			WHERE attrelid = indrelid AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]))`, t.Table, string(key))
	return row != nil, err
}

// begin starts a transaction that locks the row of a writer, and returns the number of its last commit, or -1 if it has no row. Only the
// writer's predecessor can hold that lock, and may be paused or cut off, so evict ends the connection of any transaction with the same name.
func (s *session) begin(t *target, writer string, evict bool) (number int64, err error) {
	const name = "'gust ' || pg_catalog.md5($1)"
	s.staged = false
	if evict {
		if _, err := s.query("SELECT pg_catalog.pg_terminate_backend(pid) FROM pg_catalog.pg_stat_activity "+
			"WHERE datname = current_database() AND usename = session_user AND application_name = "+name, writer); err != nil {
			return 0, err
		}
	}
	// A commit must be durable before the next checkpoint forgets its rows, and must not fail for a deferred constraint.
	if err := s.run(`BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL idle_in_transaction_session_timeout = 0;
		SELECT pg_catalog.set_config('synchronous_commit', 'local', true) WHERE current_setting('synchronous_commit') = 'off'`); err != nil {
		return 0, err
	}
	row, err := s.query("SELECT number, pg_catalog.set_config('application_name', "+name+", true) FROM "+t.Commits+" WHERE writer = $1 FOR UPDATE", writer)
	if row == nil {
		return -1, err
	}
	return strconv.ParseInt(string(row[0]), 10, 64)
}

func (s *session) commit(t *target, writer string, number int64) error {
	if _, err := s.query("INSERT INTO "+t.Commits+" VALUES ($1, $2) ON CONFLICT (writer) DO UPDATE SET number = $2", writer, strconv.FormatInt(number, 10)); err != nil {
		return err
	}
	return s.run("COMMIT")
}

// send adds lines to the open transaction.
func (s *session) send(t *target, rows []byte) error {
	columns, table := list("%s", t.Columns), t.Table
	if t.Key != nil {
		prepare := "TRUNCATE pg_temp.gust_rows"
		if !s.staged {
			prepare = "CREATE TEMPORARY TABLE gust_rows ON COMMIT DROP AS SELECT " + columns + " FROM " + t.Table + " WITH NO DATA; " +
				"ALTER TABLE pg_temp.gust_rows ADD gust_line bigint GENERATED ALWAYS AS IDENTITY"
		}
		if err := s.run(prepare); err != nil {
			return err
		}
		s.staged, table = true, "pg_temp.gust_rows"
	}
	_, err := s.conn.CopyFrom(s.ctx, bytes.NewReader(rows), "COPY "+table+" ("+columns+") FROM STDIN")
	if err == nil && t.Key != nil {
		err = s.run(t.merge())
	}
	return explain(err, t, rows)
}

// merge returns the statement that moves the last staged row of each key into the table.
func (t *target) merge() string {
	action, key := "NOTHING", list("%s", t.Key)
	if others := slices.DeleteFunc(slices.Clone(t.Columns), func(name string) bool { return slices.Contains(t.Key, name) }); len(others) > 0 {
		action = "UPDATE SET " + list("%[1]s = EXCLUDED.%[1]s", others)
	}
	return fmt.Sprintf("INSERT INTO %s (%[2]s) SELECT DISTINCT ON (%[3]s) %[2]s FROM pg_temp.gust_rows ORDER BY %[3]s, gust_line DESC ON CONFLICT (%[3]s) DO %[4]s",
		t.Table, list("%s", t.Columns), key, action)
}

// explain halts the job for bad data or a violated constraint, which a rollback would only repeat, and names the record.
func explain(err error, t *target, rows []byte) error {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || !strings.HasPrefix(answer.Code, "22") && !strings.HasPrefix(answer.Code, "23") {
		return err
	}
	record := "a record"
	if found := regexp.MustCompile(`(?m)^COPY .*?, \pL+ (\d+)`).FindStringSubmatch(answer.Where); found != nil {
		lines := bytes.Split(rows, []byte("\n"))
		if n, _ := strconv.Atoi(found[1]); n >= 1 && n < len(lines) {
			record = fmt.Sprintf("the record (%s) = (%.1000s)", strings.Join(t.Columns, ", "), bytes.ReplaceAll(lines[n-1], []byte("\t"), []byte(", ")))
		}
	}
	return dataflow.Halt(fmt.Errorf("the table %s refuses %s: %w %s", t.Table, record, err, answer.Detail))
}
