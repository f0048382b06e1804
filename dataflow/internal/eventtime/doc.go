// SPDX-License-Identifier: Apache-2.0

// Package eventtime decides, for one split of a source, which records are late and which times the split has finished. Each record is
// judged against the records before it in its split, so the result does not depend on how they were divided into batches.
// Times are milliseconds since the Unix epoch. The package is pure.
package eventtime
