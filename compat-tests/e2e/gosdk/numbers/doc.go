// SPDX-License-Identifier: Apache-2.0

// Command numbers is a topology that leaves out nothing that the SDK has: a spout of numbers that sends again what fails, a bolt that
// fails, panics and prints, and sinks by fields, by partial key and by task id.
package main
