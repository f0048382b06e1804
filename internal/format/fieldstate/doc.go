// SPDX-License-Identifier: Apache-2.0

// Package fieldstate holds what gust's daemons and commands know about the state that the Java library keeps for the ordinary fields of bolts
// and for Trident: its settings and the names of its states. java/FORMAT.md specifies what is stored.
package fieldstate
