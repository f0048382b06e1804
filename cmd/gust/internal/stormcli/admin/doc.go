// SPDX-License-Identifier: Apache-2.0

// Package admin inspects and repairs the cluster state for "storm admin".
package admin
