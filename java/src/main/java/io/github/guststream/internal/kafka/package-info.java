// SPDX-License-Identifier: Apache-2.0

/**
 * Gives Storm's Kafka spout the properties of its site, and reports what a regional one reads. The spout and Kafka's client are in the
 * topology's JAR, so this package reaches them by reflection. Go's package kafkaspout is the other side.
 */
package io.github.guststream.internal.kafka;
