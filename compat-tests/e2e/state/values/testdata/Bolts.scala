// SPDX-License-Identifier: Apache-2.0

import org.apache.storm.topology.base.BaseBasicBolt
import org.apache.storm.topology.{BasicOutputCollector, OutputFieldsDeclarer}
import org.apache.storm.tuple.Tuple
import scala.collection.mutable

final case class Aisle(channel: Channels.Channel, row: Option[Int])

/** Counts in a mutable map, under a case class that holds an enum. */
final class ScalaAisles(out: String) extends BaseBasicBolt:
  private val counts = mutable.Map.empty[Aisle, Long]

  override def execute(tuple: Tuple, collector: BasicOutputCollector): Unit =
    val aisle = Aisle(tuple.getValue(0).asInstanceOf[Channels.Channel], Some(1))
    counts(aisle) = counts.getOrElse(aisle, 0L) + 1
    Channels.report(out, "ScalaAisles", aisle.channel, counts(aisle))

  override def declareOutputFields(declarer: OutputFieldsDeclarer): Unit = ()

/** Replaces an immutable map of immutable lists. It has enough keys to be a hash tree. */
final class ScalaLists(out: String) extends BaseBasicBolt:
  private var seen = Map.empty[(Channels.Channel, Int), List[Int]]

  override def execute(tuple: Tuple, collector: BasicOutputCollector): Unit =
    val channel = tuple.getValue(0).asInstanceOf[Channels.Channel]
    for row <- 1 to 6 do seen = seen.updated((channel, row), row :: seen.getOrElse((channel, row), Nil))
    Channels.report(out, "ScalaLists", channel, seen((channel, 6)).size)

  override def declareOutputFields(declarer: OutputFieldsDeclarer): Unit = ()
