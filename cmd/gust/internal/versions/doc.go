// SPDX-License-Identifier: Apache-2.0

// Package versions follows updates and rollbacks for the commands that begin them, and prints their plans and a topology's history.
package versions
