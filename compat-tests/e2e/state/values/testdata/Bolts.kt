// SPDX-License-Identifier: Apache-2.0

import org.apache.storm.topology.BasicOutputCollector
import org.apache.storm.topology.OutputFieldsDeclarer
import org.apache.storm.topology.base.BaseBasicBolt
import org.apache.storm.tuple.Tuple

data class Shelf(val channel: Channels.Channel, val row: Int)

/** Its total is right only if nothing has computed it before the bolt asks. */
class Basket {
    val items = mutableListOf<Int>()
    val total: Int by lazy { items.sum() }
}

/** Counts under a data class that holds an enum. */
class KotlinShelves(private val out: String) : BaseBasicBolt() {
    private val counts = mutableMapOf<Shelf, Long>()

    override fun execute(tuple: Tuple, collector: BasicOutputCollector) {
        val shelf = Shelf(tuple.getValue(0) as Channels.Channel, 1)
        counts[shelf] = (counts[shelf] ?: 0) + 1
        Channels.report(out, "KotlinShelves", shelf.channel, counts.getValue(shelf))
    }

    override fun declareOutputFields(declarer: OutputFieldsDeclarer) = Unit
}

/** Asks for the total of a basket when it has three items. */
class KotlinBaskets(private val out: String) : BaseBasicBolt() {
    private val baskets = HashMap<Channels.Channel, Basket>()

    override fun execute(tuple: Tuple, collector: BasicOutputCollector) {
        val channel = tuple.getValue(0) as Channels.Channel
        val basket = baskets.getOrPut(channel) { Basket() }
        basket.items += 1
        Channels.report(out, "KotlinBaskets", channel, (if (basket.items.size == 3) basket.total else basket.items.size).toLong())
    }

    override fun declareOutputFields(declarer: OutputFieldsDeclarer) = Unit
}
