// SPDX-License-Identifier: Apache-2.0

// Package idlemem returns to the system the memory that only a process's startup or past work needed: free heap, and the pages
// of its executable. Startup touches initializers and tables that an idle daemon never reads again, and what it does read is
// faulted back in from the page cache.
package idlemem
