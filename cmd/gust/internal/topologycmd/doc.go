// SPDX-License-Identifier: Apache-2.0

// Package topologycmd has the commands that submit, run, watch and move topologies.
package topologycmd
