// SPDX-License-Identifier: Apache-2.0

// Package stateapi defines the contract of keyed state: how a state is named, what a client can do with it, and
// how a batch of changes is encoded. It corresponds to Storm's KeyValueState and StateProvider. The
// implementation is in the subpackages, which DESIGN.md lists together with the formats and the protocol. The
// Go, Java and Python clients pass the same contract tests, which are in statetest.
package stateapi
