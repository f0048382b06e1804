// SPDX-License-Identifier: Apache-2.0

// Package spelling finds the name that a user probably meant.
package spelling
