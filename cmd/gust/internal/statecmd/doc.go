// SPDX-License-Identifier: Apache-2.0

// Package statecmd has the subcommands of "gust state".
package statecmd
