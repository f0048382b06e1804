// SPDX-License-Identifier: Apache-2.0

// Package onebinary tests the gust binary as an ordinary user has it, without a checkout: the demo, the Storm home that it
// lays out, the state provider that it carries, and its messages when the machine lacks something.
package onebinary
