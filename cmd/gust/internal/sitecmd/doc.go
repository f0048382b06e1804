// SPDX-License-Identifier: Apache-2.0

// Package sitecmd has the commands for sites, slides and named streams.
package sitecmd
