// SPDX-License-Identifier: Apache-2.0

// Package javacompat does a few things exactly as Java's own classes do them, because what Storm computes with those is seen from
// outside: [Compare] decides task ids, [Hash] and [Bucket] decide directories of blobs and choices between equal slots, [Double]
// stands in error texts and in stored confs.
//
// It is not a library of Java's classes: what only one package needs stays there. It stands for parts of java.lang.String,
// java.lang.Double, java.util.HashMap and java.util.Properties. The pure packages and config call it; it depends on nothing.
package javacompat
