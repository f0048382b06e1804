// SPDX-License-Identifier: Apache-2.0

// Package postgres writes the records of a dataflow to a table of PostgreSQL, exactly once.
//
//	server := postgres.Server{URL: "postgres://views@db.example.com/shop", PasswordFile: "/etc/views/password"}
//	dataflow.To(counts, "out", postgres.Upsert[Count](server, "counts", "page", "minute"))
//
// A record is a struct, each of whose exported fields is a column. The column's name is that of the tag db or json, or else the field's name
// in lower case with underscores between its words. The tag "-" leaves a field out, and a nil pointer is NULL.
//
// The table must exist. The sink also keeps one row in the table gust_commits of the same schema, which it creates if necessary. It needs no
// prepared transactions.
package postgres
