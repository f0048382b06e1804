// SPDX-License-Identifier: Apache-2.0

// Package parquet is the format of Parquet files for the file sink.
//
//	dataflow.To(counts, "out", files.FileSink("/data/counts", parquet.Format[Count]()))
//
// Each field of a struct is a column. github.com/parquet-go/parquet-go describes the tags that name columns and choose their types.
package parquet
