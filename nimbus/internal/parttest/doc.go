// SPDX-License-Identifier: Apache-2.0

// Package parttest helps to test one part of Nimbus against a real cluster state, without the other parts.
package parttest
