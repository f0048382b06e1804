// SPDX-License-Identifier: Apache-2.0

/**
 * Keeps the committed offsets of Storm's unchanged Kafka spout in step with the state that the spout feeds. The position stays in Kafka's consumer
 * group, and gust has no second copy. The invariants are:
 *
 * <ol>
 *   <li>A record is finished only after the spout has taken its ack, which waits for the commit of the state.
 *   <li>A failed record is open until its retry is acked, or the spout gives it up.
 *   <li>Dropping a range or a commit can only cause repeats.
 *   <li>Inherited ranges stay in each commit until the spout has passed them.
 *   <li>The last commit of a pause follows every earlier commit.
 *   <li>Ranges count only beside the topology name, the topic's id, the partition and the offset with which they were written.
 *   <li>An operator's reset wins, because it replaces the metadata, and an unchanged position is renewed only if nobody has replaced it.
 *   <li>A look-up that fails changes no position.
 * </ol>
 *
 * <p>The connector and Kafka's client come from the topology's JAR, and may be absent or of any version. Only {@code SpoutParts}, {@code Tracker},
 * {@code StartCheck}, {@code Starts}, {@code Committer}, {@code StoredCommits}, {@code TopicIds}, {@code Listings} and {@code Listener}
 * refer to them, and none of them is used before {@code Recognition} has agreed.
 */
package io.github.guststream.internal.offsets;
