// SPDX-License-Identifier: Apache-2.0

// Package stormhome lays out, finds and checks Storm homes, and checks the Java that runs them. A Storm home is the
// directory that Java workers and Storm's Java client are started from: an unpacked Apache Storm release, or the same
// layout made from the artifacts that Apache publishes to Maven. The package does not read storm.yaml.
package stormhome
