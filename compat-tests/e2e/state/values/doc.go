// SPDX-License-Identifier: Apache-2.0

// Package values tests that the keys and the values of bolts in Java, Kotlin and Scala mean the same in the next JVM.
//
// It holds tests only.
package values
