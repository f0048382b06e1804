// SPDX-License-Identifier: Apache-2.0

// Command statements reports Go statements that do several things at once: parallel assignments other than swaps, and conditions with
// side effects. It checks only the lines that differ from release 0.3.0, committed or not, and skips generated files.
//
// Run it in the repository's root. Arguments restrict it to the files that they name.
package main
