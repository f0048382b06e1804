// SPDX-License-Identifier: Apache-2.0

// Command launcher stands in for Storm's worker-launcher in tests. It takes the commands that a supervisor without containers gives,
// and leaves the same owners, groups and modes. It is installed setuid root and setgid to the supervisor's group, and checks nothing.
package main
