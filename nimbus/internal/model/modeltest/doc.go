// SPDX-License-Identifier: Apache-2.0

// Package modeltest builds models for tests. Unlike parttest it does not import Nimbus, so the internal tests of a part can use it.
package modeltest
