// SPDX-License-Identifier: Apache-2.0

// Command gen rebuilds the JARs of package jars. Run it from the root of the repository.
//
// Maven compiles, and this program packs: sorted, uncompressed and without times or modes, so that the same compiler gives
// the same bytes on every machine. Compilers of different Java releases give different bytes, so a JAR also records the
// hash of its sources, and a JDK other than the reference one rebuilds it only if those have changed.
package main
