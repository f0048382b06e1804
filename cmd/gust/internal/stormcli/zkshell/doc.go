// SPDX-License-Identifier: Apache-2.0

// Package zkshell is the ZooKeeper shell of "storm admin zk_cli". It has the common commands of ZooKeeper's own shell, and needs no Java.
package zkshell
