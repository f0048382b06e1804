// SPDX-License-Identifier: Apache-2.0

// Package connectorlogin reads the certificates and passwords with which connectors log in to other systems. They are read in the process that
// connects, so they need not be in a topology's binary or configuration. Errors name files, but never quote them.
package connectorlogin
