// SPDX-License-Identifier: Apache-2.0

// Package daemoncmd has the commands that run daemons, and "gust dev", which runs them all.
package daemoncmd
