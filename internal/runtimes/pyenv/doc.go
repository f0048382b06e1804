// SPDX-License-Identifier: Apache-2.0

// Package pyenv installs a topology's Python dependencies into virtual environments, and caches those.
//
// A Bundle is a requirements file together with the local files that it names. "gust submit" packs one into the topology's JAR. A Cache
// turns a bundle into an environment, once for each bundle, interpreter and owner.
//
// The cache is entirely on disk, so it needs no recovery after a restart:
//
//	KEY/lock         held while an environment is built, handed out or removed
//	KEY/build-XXXX/  one attempt, with a copy of the bundle and the environment; it belongs to the owner
//	KEY/ready        a link to the attempt that succeeded
//	KEY/failed       the last error, which is repeated for a minute
//	KEY/used         its modification time is the last known use
//	holders/NAME     a link to the environment that a topology uses
//
// An environment contains its own path, so it cannot be renamed into place. Instead, ready is created after the attempt has been synced.
// A crash before that leaves an attempt that nothing refers to, and the next one removes it. Each attempt has a directory of its own, so a
// pip that has outlived its supervisor cannot damage a later one. Removal begins by renaming KEY, so a partly removed environment is never used.
package pyenv
