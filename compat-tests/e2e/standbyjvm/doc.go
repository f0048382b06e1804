// SPDX-License-Identifier: Apache-2.0

// Package standbyjvm kills Java workers that have a twin (gust.worker.twin.enabled)
// and looks at who follows. Everything here is test code; how long it takes is
// measured by `make bench`.
package standbyjvm
