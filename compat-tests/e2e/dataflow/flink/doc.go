// SPDX-License-Identifier: Apache-2.0

// Package flink compares the results of dataflow operators with those of Apache Flink on generated input.
package flink
