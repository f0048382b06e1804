// SPDX-License-Identifier: Apache-2.0

// Command statements reports Go statements that do several things at once: parallel assignments other than swaps, conditions with
// side effects, conditions that mix && and ||, and checks in tests that join three or more conditions. It checks only the lines that
// differ from baseCommit, committed or not, and skips generated files.
//
// Run it in the repository's root. Arguments restrict it to the files that they name. With -java, it instead prints the
// suppressions that restrict Checkstyle's rule against mixed conditions in the same way, for scripts/lint-java.
package main
