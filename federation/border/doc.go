// SPDX-License-Identifier: Apache-2.0

// Package border is where one topology's tuples leave a site and come into it. To the site's workers a Border is a worker that has all tasks of
// the other sites. It acks a tuple that leaves when it is on the disk, and keeps it until the other site has processed it; a tuple that comes gets
// a tree of its own here. It reads the heads of tuples, never their values.
//
// Leaving: port.go, ways.go, outlet.go, buffer.go, sender.go; when there is no room, pressure.go, shed.go, full.go. Coming: inlet.go, trees.go, workers.go. At a slide: retire.go.
// wire.go has the bytes, ../DESIGN.md the reasons. It knows neither the cluster state nor who other sites are: federation/gateway hands it
// assignments and streams. It stands for nothing in Storm.
package border
