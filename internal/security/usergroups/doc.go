// SPDX-License-Identifier: Apache-2.0

// Package usergroups is Storm's group mapping service. It takes a user's groups from the system, or from a fixed table in the conf.
package usergroups
