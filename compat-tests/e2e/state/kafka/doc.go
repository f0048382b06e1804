// SPDX-License-Identifier: Apache-2.0

// Package kafka checks that kept state stays in step with Storm's unchanged Kafka spout, against a real broker.
package kafka
