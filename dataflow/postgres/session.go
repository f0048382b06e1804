// SPDX-License-Identifier: Apache-2.0

package postgres

// This file looks up the table, and begins and commits transactions.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// target says where rows go. It is part of a handle, because an upgrade may change it.
type target struct {
	// Table and Commits are quoted names, once the sink has looked up the table.
	Table   string   `json:"table"`
	Commits string   `json:"commits"`
	Columns []string `json:"columns"`
	Key     []string `json:"key,omitempty"`
	// staged says that rows pass through a temporary table. It is not stored, because the table may change.
	staged bool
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
	user string
	// staged says that the open transaction has the temporary table.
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

// requirePrimary fails on a standby, which may only lag. It must not be taken for a database that has lost transactions.
func (s *session) requirePrimary() error {
	row, err := s.query("SELECT 1 WHERE pg_catalog.pg_is_in_recovery()")
	if row != nil {
		return errors.New("the server is a standby; if the URL names several hosts, add target_session_attrs=read-write to it")
	}
	return err
}

// resolve looks up the table, creates the table of commits beside it, and returns the types of the columns.
func (s *session) resolve(t *target) ([]columnType, error) {
	row, err := s.query(`SELECT n.nspname, c.relname, pg_catalog.to_regclass(pg_catalog.quote_ident(n.nspname) || '.gust_commits')
		FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = pg_catalog.to_regclass($1)`, t.Table)
	if err != nil {
		return nil, fmt.Errorf("look up the table %s: %w", t.Table, err)
	}
	if row == nil {
		return nil, fmt.Errorf("the table %s does not exist", t.Table)
	}
	schema := quote(string(row[0]))
	t.Table = schema + "." + quote(string(row[1]))
	t.Commits = schema + ".gust_commits"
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
	types := make([]columnType, len(described.Fields))
	for i, field := range described.Fields {
		types[i] = columnType{oid: field.DataTypeOID, modifier: field.TypeModifier}
	}
	for i := range types {
		if types[i].element, err = s.elementOf(types[i]); err != nil {
			return nil, fmt.Errorf("look up the type of the column %q: %w", t.Columns[i], err)
		}
	}
	return types, nil
}

// elementOf returns the type of an array's elements, or nil for any other type. It follows domains to their base type.
func (s *session) elementOf(c columnType) (*columnType, error) {
	row, err := s.query(`WITH RECURSIVE e (type, modifier, depth) AS (
			SELECT typelem, $2::int, 0 FROM pg_catalog.pg_type WHERE oid = $1::oid AND typinput = 'pg_catalog.array_in'::regproc AND typdelim = ','
			UNION ALL SELECT typbasetype, typtypmod, depth + 1 FROM e JOIN pg_catalog.pg_type ON oid = type AND typtype = 'd')
		SELECT type, modifier FROM e ORDER BY depth DESC LIMIT 1`, strconv.FormatUint(uint64(c.oid), 10), strconv.Itoa(int(c.modifier)))
	if row == nil {
		return nil, err
	}
	element := new(columnType)
	_, err = fmt.Sscan(string(row[0])+" "+string(row[1]), &element.oid, &element.modifier)
	return element, err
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
	// A commit must be durable before the next checkpoint forgets its rows, and must not fail for a deferred constraint. The rows of a
	// checkpoint cannot be divided, so a time limit that they exceed once would also fail every recovery. Version 17 added transaction_timeout.
	if err := s.run(`BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL idle_in_transaction_session_timeout = 0;
		SET LOCAL statement_timeout = 0;
		SELECT pg_catalog.set_config('transaction_timeout', '0', true) WHERE current_setting('transaction_timeout', true) IS NOT NULL;
		SELECT pg_catalog.set_config('synchronous_commit', 'local', true) WHERE current_setting('synchronous_commit') = 'off'`); err != nil {
		return 0, err
	}
	row, err := s.query("SELECT number, pg_catalog.set_config('application_name', "+name+", true) FROM "+t.Commits+" WHERE writer = $1 FOR UPDATE", writer)
	if row == nil {
		return -1, s.nameGrant(err, t)
	}
	return strconv.ParseInt(string(row[0]), 10, 64)
}

func (s *session) commit(t *target, writer string, number int64) error {
	if _, err := s.query("INSERT INTO "+t.Commits+" VALUES ($1, $2) ON CONFLICT (writer) DO UPDATE SET number = $2", writer, strconv.FormatInt(number, 10)); err != nil {
		return s.nameGrant(err, t)
	}
	return s.run("COMMIT")
}

// nameGrant adds the remedy if the user may not use the table of commits, which belongs to the role whose sink has created it.
func (s *session) nameGrant(err error, t *target) error {
	if answer, ok := errors.AsType[*pgconn.PgError](err); ok && answer.Code == insufficientPrivilege {
		return fmt.Errorf("%w; all sinks of a schema share that table, so have its owner run: GRANT SELECT, INSERT, UPDATE ON %s TO %s", err, t.Commits, quote(s.user))
	}
	return err
}
