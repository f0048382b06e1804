// SPDX-License-Identifier: Apache-2.0

// Command upgradecheck tells a package whether this machine's daemons would start after its upgrade, as far as gust.trusted.networks goes.
// It is silent if they would. Otherwise it prints the line that they need, and exits with status 1.
//
// A package's first script runs before its files are unpacked, so it cannot call the new "gust doctor --trusted-networks". scripts/dist
// therefore appends this smaller program, which makes the same check, to packaging/scripts/preinstall.
package main
