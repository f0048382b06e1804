// SPDX-License-Identifier: Apache-2.0

// Package span is the former name of federation/multisite. It has only aliases, for programs that were written for it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package span
