// SPDX-License-Identifier: Apache-2.0

// This file gives access to the embedded files.

package gust

import "io/fs"

// Source returns the embedded files under their paths in the repository. Which files those are can change in any release.
func Source() fs.FS { return source }
