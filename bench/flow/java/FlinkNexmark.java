// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.api.java.tuple.Tuple3;
import org.apache.flink.api.java.tuple.Tuple4;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.co.KeyedCoProcessFunction;
import org.apache.flink.streaming.api.functions.windowing.WindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.assigners.SlidingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.types.LongValue;
import org.apache.flink.util.Collector;

/**
 * The queries of examples/nexmark for Flink. The arguments are the query and the events. Records are reduced to the fields that are needed
 * before each exchange, and the objects that a function captures for reuse are copied for each subtask.
 */
public final class FlinkNexmark {
    private static final Duration PERIOD = Duration.ofSeconds(10);
    private static final TypeInformation<Tuple2<Long, Long>> PAIR = Types.TUPLE(Types.LONG, Types.LONG);
    private static final TypeInformation<Tuple4<Long, Long, Long, Long>> QUADRUPLE = Types.TUPLE(Types.LONG, Types.LONG, Types.LONG, Types.LONG);
    /** A seller's name, city and state, with the ID of the seller or of an auction. */
    private static final TypeInformation<Tuple4<String, String, String, Long>> HOME = Types.TUPLE(Types.STRING, Types.STRING, Types.STRING, Types.LONG);

    /** A bid without its text, for chained operators, between which a tuple would box the numbers. */
    public static final class Offer implements java.io.Serializable {
        private static final long serialVersionUID = 1;
        public long auction;
        public long bidder;
        public long price;
        public long time;

        Offer set(Auctions.Bid b, long newPrice) {
            auction = b.auction;
            bidder = b.bidder;
            price = newPrice;
            time = b.time;
            return this;
        }
    }

    private FlinkNexmark() {}

    public static void main(String[] args) throws Exception {
        Jobs.serve(args, FlinkNexmark::measure);
    }

    private static void measure(String[] args) throws Exception {
        int query = Integer.parseInt(args[0]);
        long events = Long.parseLong(args[1]);
        build(Jobs.environment(), query, events).execute("nexmark");
        System.out.printf("results %d checksum %x%n", Tally.RESULTS.get(), Tally.SUM.get());
        Stopwatch.print(events);
    }

    private static StreamExecutionEnvironment build(StreamExecutionEnvironment env, int query, long events) {
        Auctions in = new Auctions(env, events / Auctions.EPOCH_EVENTS);
        switch (query) {
            case 1 -> inEuros(in);
            case 2 -> selected(in);
            case 3 -> localItems(in);
            case 5 -> hotItems(in);
            case 7 -> highestBids(in);
            case 8 -> newSellers(in);
            case 11 -> sessions(in);
            default -> throw new IllegalArgumentException("there is no query " + query);
        }
        return env;
    }

    private static long hash(long a, long b, long c, long d) {
        final long prime = 1_000_000_007;
        return Ads.mix(((a * prime + b) * prime + c) * prime + d);
    }

    private static void inEuros(Auctions in) {
        Offer offer = new Offer();
        in.bids().map(b -> offer.set(b, b.price * 908 / 1000), Types.POJO(Offer.class))
            .sinkTo(new Tally<>((o, context) -> hash(o.auction, o.bidder, o.price, o.time)));
    }

    private static void selected(Auctions in) {
        in.bids().filter(b -> b.auction % 123 == 0).map(b -> Tuple2.of(b.auction, b.price), PAIR)
            .sinkTo(new Tally<>((p, context) -> hash(p.f0, p.f1, 0, 0)));
    }

    private static void localItems(Auctions in) {
        in.people().filter(p -> p.state.equals("OR") || p.state.equals("ID") || p.state.equals("CA"))
            .map(p -> Tuple4.of(p.name, p.city, p.state, p.id), HOME).keyBy(p -> p.f3, Types.LONG)
            .connect(in.auctions().filter(a -> a.category == 10).map(a -> Tuple2.of(a.seller, a.id), PAIR).keyBy(a -> a.f0, Types.LONG))
            .process(new SellerJoin(), HOME)
            .sinkTo(new Tally<>((l, context) -> hash(l.f0.hashCode(), l.f1.hashCode(), l.f2.hashCode(), l.f3)));
    }

    static final class SellerJoin
        extends KeyedCoProcessFunction<Long, Tuple4<String, String, String, Long>, Tuple2<Long, Long>, Tuple4<String, String, String, Long>> {
        private static final long serialVersionUID = 1;
        private transient ValueState<Tuple4<String, String, String, Long>> home;
        private transient ListState<Long> waiting;

        @Override
        public void open(OpenContext context) {
            home = getRuntimeContext().getState(new ValueStateDescriptor<>("home", HOME));
            waiting = getRuntimeContext().getListState(new ListStateDescriptor<>("waiting", Types.LONG));
        }

        @Override
        public void processElement1(Tuple4<String, String, String, Long> p, Context context, Collector<Tuple4<String, String, String, Long>> out)
            throws Exception {
            for (Long auction : waiting.get()) {
                out.collect(Tuple4.of(p.f0, p.f1, p.f2, auction));
            }
            waiting.clear();
            home.update(p);
        }

        @Override
        public void processElement2(Tuple2<Long, Long> auction, Context context, Collector<Tuple4<String, String, String, Long>> out)
            throws Exception {
            Tuple4<String, String, String, Long> p = home.value();
            if (p == null) {
                waiting.add(auction.f1);
            } else {
                out.collect(Tuple4.of(p.f0, p.f1, p.f2, auction.f1));
            }
        }
    }

    /** Flink would add each bid to five windows, so the bids are first counted in panes. */
    private static void hotItems(Auctions in) {
        Duration slide = Duration.ofSeconds(2);
        LongValue key = new LongValue();
        in.bids().map(b -> set(key, b.auction), Types.VALUE(LongValue.class))
            .keyBy(LongValue::getValue, Types.LONG).window(TumblingEventTimeWindows.of(slide)).aggregate(new Jobs.Count<>(), new Item())
            .keyBy(pane -> pane.f1, Types.LONG).window(SlidingEventTimeWindows.of(PERIOD, slide)).aggregate(new SumOfPanes(), new Item())
            .keyBy(item -> item.f0, Types.LONG).window(TumblingEventTimeWindows.of(slide))
            .reduce((a, b) -> b.f2 > a.f2 || b.f2.equals(a.f2) && b.f1 < a.f1 ? b : a)
            .sinkTo(new Tally<>((h, context) -> hash(h.f0, h.f1, h.f2, 0)));
    }

    private static LongValue set(LongValue reused, long value) {
        reused.setValue(value);
        return reused;
    }

    /** Emits the window's end, the auction and the number of its bids. */
    static final class Item implements WindowFunction<Long, Tuple3<Long, Long, Long>, Long, TimeWindow> {
        private static final long serialVersionUID = 1;

        @Override
        public void apply(Long auction, TimeWindow window, Iterable<Long> bids, Collector<Tuple3<Long, Long, Long>> out) {
            out.collect(Tuple3.of(window.getEnd(), auction, bids.iterator().next()));
        }
    }

    static final class SumOfPanes extends Jobs.Sum<Tuple3<Long, Long, Long>> {
        private static final long serialVersionUID = 1;

        @Override
        long amount(Tuple3<Long, Long, Long> pane) {
            return pane.f2;
        }
    }

    /** One window for all bids would use only one core, so the maximum is found in two steps. */
    private static void highestBids(Auctions in) {
        in.bids().map(b -> Tuple4.of(b.auction, b.bidder, b.price, b.time), QUADRUPLE)
            .keyBy(o -> o.f2 & 127, Types.LONG).window(TumblingEventTimeWindows.of(PERIOD)).reduce(FlinkNexmark::higher)
            .windowAll(TumblingEventTimeWindows.of(PERIOD)).reduce(FlinkNexmark::higher)
            .sinkTo(new Tally<>((o, context) -> hash(o.f0, o.f1, o.f2, o.f3)));
    }

    private static Tuple4<Long, Long, Long, Long> higher(Tuple4<Long, Long, Long, Long> a, Tuple4<Long, Long, Long, Long> b) {
        long order = a.f2 - b.f2;
        if (order == 0) {
            order = !b.f3.equals(a.f3) ? b.f3 - a.f3 : !b.f0.equals(a.f0) ? b.f0 - a.f0 : b.f1 - a.f1;
        }
        return order < 0 ? b : a;
    }

    private static void newSellers(Auctions in) {
        TypeInformation<Tuple2<Long, String>> member = Types.TUPLE(Types.LONG, Types.STRING);
        TypeInformation<Tuple3<Long, Long, String>> result = Types.TUPLE(Types.LONG, Types.LONG, Types.STRING);
        DataStream<Tuple2<Long, Long>> sales = in.auctions().map(a -> Tuple2.of(a.seller, a.reserve), PAIR);
        in.people().map(p -> Tuple2.of(p.id, p.name), member).join(sales)
            .where(m -> m.f0, Types.LONG).equalTo(s -> s.f0, Types.LONG).window(TumblingEventTimeWindows.of(PERIOD))
            .apply((m, s) -> Tuple3.of(m.f0, s.f1, m.f1), result)
            .sinkTo(new Tally<>((s, context) -> hash(s.f0, s.f1, context.timestamp() + 1 - PERIOD.toMillis(), s.f2.hashCode())));
    }

    private static void sessions(Auctions in) {
        LongValue key = new LongValue();
        in.bids().map(b -> set(key, b.bidder), Types.VALUE(LongValue.class))
            .keyBy(LongValue::getValue, Types.LONG).window(EventTimeSessionWindows.withGap(PERIOD)).aggregate(new Jobs.Count<>(), new Session())
            .sinkTo(new Tally<>((s, context) -> hash(s.f0, s.f1, s.f2, s.f3)));
    }

    /** Emits the bidder, the number of bids, and the session's start and end. */
    static final class Session implements WindowFunction<Long, Tuple4<Long, Long, Long, Long>, Long, TimeWindow> {
        private static final long serialVersionUID = 1;

        @Override
        public void apply(Long bidder, TimeWindow window, Iterable<Long> bids, Collector<Tuple4<Long, Long, Long, Long>> out) {
            out.collect(Tuple4.of(bidder, bids.iterator().next(), window.getStart(), window.getEnd()));
        }
    }
}
