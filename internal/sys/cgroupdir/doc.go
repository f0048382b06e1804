// SPDX-License-Identifier: Apache-2.0

// Package cgroupdir finds the directory of a process's control group, in version 1 or 2.
package cgroupdir
