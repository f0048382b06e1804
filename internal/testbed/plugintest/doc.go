// SPDX-License-Identifier: Apache-2.0

// Package plugintest compiles example plug-ins for access control and credentials, and lays out a Storm home that has them.
package plugintest
