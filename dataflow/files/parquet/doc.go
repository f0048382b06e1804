// SPDX-License-Identifier: Apache-2.0

// Package parquet is the format of Parquet files for the file sink.
//
//	dataflow.To(counts, "out", files.FileSink("/data/counts", parquet.Format[Count]()))
//
// Each field of a struct is a column. github.com/parquet-go/parquet-go describes the tags that name columns and choose their types.
// In addition, a slice is always a LIST whose elements get its options, a big.Rat takes the option decimal, and a struct that has only
// a method MarshalText to show its value is a string. A value that its column cannot hold halts the job.
//
// A time.Time is stored in nanoseconds, which Spark refuses, unless it has a tag such as `parquet:",timestamp(microsecond)"`.
package parquet
