// SPDX-License-Identifier: Apache-2.0

// Package textfile recognizes the Unicode encodings in which editors and shells save text files.
package textfile
