// SPDX-License-Identifier: Apache-2.0

// Package s3test runs a real S3-compatible server, SeaweedFS, on loopback. "make s3" installs it.
package s3test
