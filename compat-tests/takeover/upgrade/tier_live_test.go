// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file gives every test of "make test-all" all archives.

package upgrade

import "testing"

func releasesInTier(_ *testing.T, releases []string) []string { return releases }
