// SPDX-License-Identifier: Apache-2.0

// Package span is the former name of federation/multisite. It has only aliases, for programs that were written for it.
package span
