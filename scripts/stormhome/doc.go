// SPDX-License-Identifier: Apache-2.0

// Command stormhome is the program behind scripts/storm-home. It gives the code of "gust storm-home" the command line
// that the Makefile uses, and builds much faster than gust does.
package main
