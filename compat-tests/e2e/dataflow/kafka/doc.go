// SPDX-License-Identifier: Apache-2.0

// Package kafka runs a dataflow from Kafka to Kafka on real supervisors, and checks that its output is exact after faults at the steps of
// checkpoints and recoveries. Its tests are behind the tag live and need "make kafka".
package kafka
