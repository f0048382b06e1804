// SPDX-License-Identifier: Apache-2.0

// Package drpc tests gust's DRPC server with real Java topologies, and compares its Thrift answers with those of Storm's classes.
package drpc
