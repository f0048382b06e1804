// SPDX-License-Identifier: Apache-2.0

// Package rootcause reduces a stack trace or the output of a failed process to one line that names the cause. It knows the traces of Java and
// Python, and the errors that Go workers report for their children.
package rootcause
