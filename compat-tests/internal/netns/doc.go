// SPDX-License-Identifier: Apache-2.0

// Package netns puts the daemons of a test into network namespaces, whose links can be cut or slowed. It needs root, and a process has one
// Network at a time.
package netns
