// SPDX-License-Identifier: Apache-2.0

// Package autocreds calls the Java plug-ins that obtain or renew a topology's credentials, for Nimbus and for the commands. The
// credentials cross only the pipes of the plug-in host, which removes them from the text of exceptions.
package autocreds
