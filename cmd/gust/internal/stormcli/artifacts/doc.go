// SPDX-License-Identifier: Apache-2.0

// Package artifacts resolves the Maven artifacts of "storm jar --artifacts" and their dependencies to local files. It leaves the
// resolution to the resolver of a Storm distribution, or to Maven.
package artifacts
