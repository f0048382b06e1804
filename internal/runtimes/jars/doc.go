// SPDX-License-Identifier: Apache-2.0

// Package jars holds the JARs that the gust binary carries: the keyed state provider for Java workers (the directory java),
// the topology of "gust demo" (demo), the plug-in host (plugins) and the masking of secret conf keys (masking). They are committed
// so that building gust needs no JDK; "make gen" rebuilds them.
package jars
