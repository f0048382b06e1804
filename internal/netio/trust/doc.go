// SPDX-License-Identifier: Apache-2.0

// Package trust decides whom a listener without a login serves: this machine, and the networks in gust.trusted.networks.
//
// [Networks] is that list, and a [Gate] applies it to connections. The zero list admits only this machine, so a listener that was given
// no list is closed to other hosts. A listener that has a login uses [Everyone]. Java workers have the same rule in their launcher.
package trust
