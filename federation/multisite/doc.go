// SPDX-License-Identifier: Apache-2.0

// Package multisite defines a multi-site topology and makes all decisions about it. Storm has no counterpart. The package is pure: Nimbus
// stores and carries out its decisions, and the gateways exchange them. docs/internals/federation.md describes the whole system.
//
// Each member site stores a [Record]. It holds the [Placement], which says where each task runs, and the [Order], which says what
// operators want. Sites send each other no commands. Each gateway fetches its peers' [View], and [Reconcile] returns the steps that
// bring its own site up to date, so a site recovers from a crash or a partition in the same way as it follows any other change.
//
// Some released fields are spelled differently from the manual:
//
//	Deputy     standby of the home site
//	Copies     replicas in another site
//	Tenure     placement epoch
//	Bringing   announced slide
//	Away       unreachable
//	Silent     suspect
//
// # Terms
//
//   - A [Plan] has a topology's components, task ids and placement. The user's components are all but the system components.
//   - A placement's version identifies it. Its routing version is the version that last changed where tuples go.
//   - A home offers a topology to its members. A member admits it by fetching its site part and running it. A member stages the next
//     version of a topology by fetching its files ahead of the update. A revision counts the changes to its blobs and credentials.
//   - A site's [Terms] say what it is willing to run for a peer, and what it supports.
//   - A failover is a slide away from a lost site. A takeover is the placement by which the home's standby replaces a lost home. The lease
//     is how long a member keeps its site part running while the home is unreachable.
//   - An input is a bolt's subscription to a stream. A hop is an input together with one sending and one receiving site.
//   - A merge is a connected set of bolts in one site that get tuples from other sites, and are event-time windows or lead to one. The
//     gateway delivers their input in the order of its stamps, the times at which the tuples entered a gateway. A detour leads local
//     tuples through the gateway for that purpose, by way of stand-in tasks.
//   - A disorder is a reason why a delay between sites can change a window's results.
//   - A holding lists the keyed states of one component that a site has, even if their topology no longer runs.
//   - A wiring lists the inputs, or edges, of one version of a topology. A succession has the wirings of the current and the earlier
//     versions, by which buffered tuples are translated after an update.
//   - In arguments, here is the name of the local site, and theirs is what a peer reports.
//
// # Slides with keyed state
//
// A task's state must never have two primaries, and a slide must lose no commit that was answered. The home site therefore stores a
// sequence of placements, and [Record.Next] advances only when the other sites' views confirm the current placement.
//
//  1. Announcement. [Placement.Bringing] describes the slide, and the tasks keep running in the source site while their states are
//     replicated to the target site.
//  2. Synchronous phase. [AnnouncedSlide.Copied] is set once every replica has caught up. Commits now wait for the replicas without a time
//     limit, so a replica that confirms this placement has every answered commit.
//  3. Decision. [AnnouncedSlide.Came] is set once every replica has confirmed step 2 and the home's standby has that placement. Until
//     now the home could abandon the slide, and from now on it cannot.
//  4. Switch. The home moves the tasks, once its standby has the decision.
//
// Each placement is stored atomically, so a daemon that crashes resumes from the last stored placement. If the source or the target is lost
// before step 3, the home abandons the slide and the tasks stay where they are.
//
// Steps 3 and 4 are separate so that the standby can end the slide if the home is lost. A standby without the decision knows that
// the tasks have not moved, and undoes the slide. A standby with the decision knows that the home has not abandoned it, and
// completes it. If the home is the target and has no standby, no other site could do either, and step 3 is skipped.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package multisite
