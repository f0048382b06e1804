// SPDX-License-Identifier: Apache-2.0

// Package linkage finds the classes and members of Storm that a topology's classes use and that a release of Storm lacks. It reads class
// files and runs none. "storm jar" and the doctor call it, because Java reports only the first such fault, and only when the code runs.
package linkage
