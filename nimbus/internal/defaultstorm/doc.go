// SPDX-License-Identifier: Apache-2.0

// Package defaultstorm keeps the cluster's default release of Storm, which "storm jar" asks for, and keeps a topology on its release
// unless a submit asks for another.
//
// gust's packages carry Storm 3 and Storm 2. A new cluster has the newest that its machines can run, and remembers that one at its first
// submit. A cluster that has run before remembers what it ran. Neither a new package nor a new Java changes what is remembered; only
// gust.storm.version or a Storm home with one release does.
package defaultstorm
