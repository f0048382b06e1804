// SPDX-License-Identifier: Apache-2.0

// Command surge is a topology whose bolt waits 10 ms for each tuple, and whose spout emits at the rate that the test writes into a file.
package main
