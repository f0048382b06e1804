// SPDX-License-Identifier: Apache-2.0

// Package command has what all commands share: the flags that find the configuration, the connection to Nimbus, and the exit status.
package command
