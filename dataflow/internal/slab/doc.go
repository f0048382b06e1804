// SPDX-License-Identifier: Apache-2.0

// Package slab allocates the short strings of decoded records together, which takes less time than one allocation for each.
package slab
