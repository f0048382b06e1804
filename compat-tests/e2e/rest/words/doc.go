// SPDX-License-Identifier: Apache-2.0

// Command words is a slow word count, and a bolt with a hostile name that reports an error once a file is there.
package main
