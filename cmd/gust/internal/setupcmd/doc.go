// SPDX-License-Identifier: Apache-2.0

// Package setupcmd has the commands that try, check, secure and migrate an installation, and that create projects.
package setupcmd
