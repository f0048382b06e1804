// SPDX-License-Identifier: Apache-2.0

// Command faultyflow is a dataflow with the fault that the variable FAULT names when it is submitted.
package main
