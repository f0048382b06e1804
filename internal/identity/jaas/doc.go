// SPDX-License-Identifier: Apache-2.0

// Package jaas reads the login configuration files of Java (JAAS), in which Storm and ZooKeeper keep passwords and name keytabs.
//
// It follows Java's syntax, and also accepts some things that Java refuses: a byte order mark, UTF-16, comments that begin with #, single
// quotes, paths and principals without quotes, and a missing semicolon next to a closing brace. Errors never quote a value, because it
// may be a password.
package jaas
