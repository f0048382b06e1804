// SPDX-License-Identifier: Apache-2.0

// Package zstdframe reads and writes the Zstandard frames in which Storm 3 keeps cluster state and sends large tuples. Decompression is
// bounded, and no decoder or encoder is allocated before a frame needs one.
package zstdframe
