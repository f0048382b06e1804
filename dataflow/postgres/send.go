// SPDX-License-Identifier: Apache-2.0

package postgres

// This file adds rows to the open transaction.
//
// Rows are sent together, by COPY. If the table refuses them, they are sent again one by one, in their order. That either succeeds, as when
// one record frees a unique value that a later one takes, or it finds the record that is at fault.

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gust-stream/gust/dataflow"
)

const (
	insufficientPrivilege = "42501"
	foreignKeyViolation   = "23503"
	syntaxError           = "42601"
	internalError         = "XX000"
)

// chooseRoute decides whether rows are staged. COPY cannot upsert, fails under row-level security and on a view without an INSTEAD OF
// INSERT trigger (the bits 64 and 4 of tgtype), and bypasses rules for INSERT (the event 3).
func (s *session) chooseRoute(t *target) error {
	row, err := s.query(`SELECT 1 FROM pg_catalog.pg_class c WHERE c.oid = pg_catalog.to_regclass($1) AND (pg_catalog.row_security_active(c.oid)
		OR EXISTS (SELECT FROM pg_catalog.pg_rewrite WHERE ev_class = c.oid AND ev_type = '3')
		OR relkind = 'v' AND NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = c.oid AND tgtype & 68 = 68))`, t.Table)
	t.staged = t.Key != nil || row != nil
	return err
}

// send adds lines to the open transaction.
func (s *session) send(t *target, rows []byte) error {
	if err := s.prepareSending(t); err != nil {
		return err
	}
	err := s.sendTogether(t, rows)
	if len(rows) == 0 || !blamesRecords(err) {
		return err
	}
	if err := s.run("ROLLBACK TO gust_part; RELEASE gust_part"); err != nil {
		return err
	}
	return s.sendSingly(t, rows)
}

// prepareSending provides an empty temporary table if the rows are staged, and sets a savepoint.
func (s *session) prepareSending(t *target) error {
	switch {
	case !t.staged:
		return s.run("SAVEPOINT gust_part")
	case s.staged:
		return s.run("TRUNCATE pg_temp.gust_rows; SAVEPOINT gust_part")
	}
	s.staged = true
	return s.run("CREATE TEMPORARY TABLE gust_rows ON COMMIT DROP AS SELECT " + list("%s", t.Columns) + " FROM " + t.Table + " WITH NO DATA; " +
		"ALTER TABLE pg_temp.gust_rows ADD gust_line bigint GENERATED ALWAYS AS IDENTITY; SAVEPOINT gust_part")
}

// sendTogether releases the savepoint if it succeeds.
func (s *session) sendTogether(t *target, rows []byte) error {
	table := t.Table
	finish := "RELEASE gust_part"
	if t.staged {
		table = "pg_temp.gust_rows"
		finish = t.insert(t.stagedRows()) + "; " + finish
	}
	if _, err := s.conn.CopyFrom(s.ctx, bytes.NewReader(rows), "COPY "+table+" ("+list("%s", t.Columns)+") FROM STDIN"); err != nil {
		return err
	}
	return s.run(finish)
}

// stagedRows returns the query for the rows of the temporary table. An upsert takes only the last row of each key.
func (t *target) stagedRows() string {
	columns := list("%s", t.Columns)
	if t.Key == nil {
		return "SELECT " + columns + " FROM pg_temp.gust_rows ORDER BY gust_line"
	}
	return fmt.Sprintf("SELECT DISTINCT ON (%s) %s FROM pg_temp.gust_rows ORDER BY %[1]s, gust_line DESC", list("%s", t.Key), columns)
}

// insert returns the statement that inserts or upserts the rows of a query. Like COPY, it may fill an identity column.
func (t *target) insert(query string) string {
	statement := "INSERT INTO " + t.Table + " (" + list("%s", t.Columns) + ") OVERRIDING SYSTEM VALUE " + query
	if t.Key == nil {
		return statement
	}
	action := "NOTHING"
	if others := slices.DeleteFunc(slices.Clone(t.Columns), func(name string) bool { return slices.Contains(t.Key, name) }); len(others) > 0 {
		action = "UPDATE SET " + list("%[1]s = EXCLUDED.%[1]s", others)
	}
	return statement + " ON CONFLICT (" + list("%s", t.Key) + ") DO " + action
}

// sendSingly sends a statement for each line, all in one round trip.
func (s *session) sendSingly(t *target, rows []byte) error {
	parameters := make([]string, len(t.Columns))
	for i := range parameters {
		parameters[i] = "$" + strconv.Itoa(i+1)
	}
	if _, err := s.conn.Prepare(s.ctx, "", t.insert("VALUES ("+strings.Join(parameters, ", ")+")"), nil); err != nil {
		return err
	}
	lines := bytes.Split(rows[:len(rows)-1], []byte("\n"))
	var batch pgconn.Batch
	for _, line := range lines {
		batch.ExecPrepared("", valuesOf(line), nil, nil)
	}
	results := s.conn.ExecBatch(s.ctx, &batch)
	accepted := 0
	for results.NextResult() {
		if _, err := results.ResultReader().Close(); err == nil {
			accepted++
		}
	}
	err := results.Close()
	if !blamesRecords(err) || accepted >= len(lines) {
		return err
	}
	return t.refusal(lines[accepted], err)
}

// blamesRecords reports whether an error may be caused by the values of a record, so that a rollback would only repeat it. A trigger can
// raise any code, so this lists the classes that are not: those of the connection, the transaction, the server's resources and the schema.
func blamesRecords(err error) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || len(answer.Code) < 2 {
		return false
	}
	// The input functions of tsquery, jsonpath and ltree report a syntax error. Extensions such as PostGIS report an internal one, in the
	// context of the line or the parameter.
	if answer.Code == syntaxError || answer.Code == internalError && answer.Where != "" {
		return true
	}
	switch answer.Code[:2] {
	case "08", "25", "40", "53", "55", "57", "58", "72", "F0", "HV", "XX":
		return false
	case "0A", "28", "3D", "3F", "42":
		// A policy of row-level security has the same code as a missing privilege.
		return answer.Routine == "ExecWithCheckOptions" || answer.Routine == "exec_stmt_raise"
	}
	return true
}

// refusal halts the job, and names the record of a line.
func (t *target) refusal(line []byte, err error) error {
	var values []string
	for _, value := range valuesOf(line) {
		if value == nil {
			value = []byte("NULL")
		}
		values = append(values, fmt.Sprintf("%.200s", value))
	}
	var notes string
	if answer, ok := errors.AsType[*pgconn.PgError](err); ok {
		notes = strings.TrimRight(fmt.Sprintf(" %.1000s", answer.Detail), " ")
		if answer.Code == foreignKeyViolation {
			notes += " If another sink writes that row, this one cannot see it before both have committed: drop the foreign key, or write " +
				"both tables with one sink, through a view with an INSTEAD OF trigger"
		}
	}
	return dataflow.Halt(fmt.Errorf("the table %s refuses the record (%s) = (%s): %w%s", t.Table, strings.Join(t.Columns, ", "), strings.Join(values, ", "), err, notes))
}
