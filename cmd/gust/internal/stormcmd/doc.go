// SPDX-License-Identifier: Apache-2.0

// Package stormcmd has the commands of Storm's own client.
package stormcmd
