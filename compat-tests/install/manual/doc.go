// SPDX-License-Identifier: Apache-2.0

// Package manual runs the commands of the manual as a user does: without privileges, without the checkout, and with each daemon in a
// process of its own.
//
// The tests tagged live take the blocks marked "sh" out of a page and give them to bash unchanged. Their hosts are Debian systems with
// systemd, each in its own namespaces, on which the files of "make dist" are installed. Such a test fails if its page has a block that it
// neither runs nor names as left out. The hosts reach no registry: Maven and Go read the caches of the machine that runs the tests.
// The pages about dataflows are the exception: their commands run on this machine.
package manual
