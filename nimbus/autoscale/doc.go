// SPDX-License-Identifier: Apache-2.0

// Package autoscale chooses the parallelism of bolts. It is pure: nimbus/internal/autoscaling measures, stores its state and acts.
//
// As in DS2 (Kalavri et al., OSDI 2018), a bolt needs its input rate divided by what one executor takes in a busy second, and a change of
// one bolt is carried along the streams to those behind it, so that all change in one step. DS2 is told the rate of the sources. Storm's
// spouts are throttled by a saturated bolt and do not reveal theirs, so such a bolt triples, and shrinks later if that was too much.
//
// Three rules keep it stable:
//
//   - A bolt grows only well above its target, and shrinks only by a quarter or more, to a size at which its recent peak is below the target.
//   - It shrinks only after several calm windows, and their number doubles whenever it has had to grow again soon afterwards.
//   - Each growth is a probe. If the bolt is still overloaded and has gained less than half of what its executors promised, it returns to
//     the size that gives the gain, and stays there for a time that doubles with each such probe.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package autoscale
