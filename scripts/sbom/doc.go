// SPDX-License-Identifier: Apache-2.0

// Command sbom prints the software bill of materials of a release, as CycloneDX JSON. scripts/dist runs it.
//
//	sbom VERSION FILE...
//
// Each file is a JAR, npm's package-lock.json, or a Go binary. Equal inputs give equal output.
package main
