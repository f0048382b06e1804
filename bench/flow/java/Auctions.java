// SPDX-License-Identifier: Apache-2.0

import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Generates the same events as examples/nexmark. Each split reuses one object for all its events. */
public final class Auctions {
    static final int EPOCH_EVENTS = 50;
    private static final int EPOCH_AUCTIONS = 3;
    private static final int EPOCH_BIDS = 46;
    private static final int ACTIVE_PEOPLE = 1000;
    private static final int ACTIVE_AUCTIONS = 100;
    private static final int HOT_SPAN = 100;
    private static final String EXTRA = "https://auctions.example/item.htm?query=1&channel_id=12345678";
    private static final String[] NAMES = {"Ann Abrams", "Bo Bartels", "Cem Jones", "Dee Noris", "Eva Shultz", "Fay Smith", "Gus Spencer", "Hal Walton"};
    private static final String[] CITIES = {"Phoenix", "Los Angeles", "Boise", "Portland", "Seattle", "Cheyenne"};
    private static final String[] STATES = {"AZ", "CA", "ID", "OR", "WA", "WY"};

    /** A new person. */
    public static final class Person {
        public long id;
        public long time;
        public String name;
        public String city;
        public String state;
        public String extra;
    }

    /** A new auction. */
    public static final class Auction {
        public long id;
        public long seller;
        public long category;
        public long reserve;
        public long time;
        public String extra;
    }

    /** A bid. */
    public static final class Bid {
        public long auction;
        public long bidder;
        public long price;
        public long time;
        public String extra;
    }

    private final StreamExecutionEnvironment env;
    private final long epochs;

    Auctions(StreamExecutionEnvironment env, long epochs) {
        this.env = env;
        this.epochs = epochs;
    }

    DataStream<Person> people() {
        return source(Person.class, epochs, split -> {
            Person p = new Person();
            return (index, out) -> {
                p.id = index * Jobs.PARALLELISM + split;
                long number = p.id * EPOCH_EVENTS;
                long r = Ads.mix(number);
                int home = (int) ((r >>> 32) % 6);
                p.time = number / 1000;
                p.name = NAMES[(int) (r & 7)];
                p.city = CITIES[home];
                p.state = STATES[home];
                p.extra = EXTRA;
                out.collect(p, p.time);
                return p.time;
            };
        });
    }

    DataStream<Auction> auctions() {
        return source(Auction.class, epochs * EPOCH_AUCTIONS, split -> {
            Auction a = new Auction();
            return (index, out) -> {
                a.id = index * Jobs.PARALLELISM + split;
                long epoch = a.id / EPOCH_AUCTIONS;
                long number = epoch * EPOCH_EVENTS + 1 + a.id % EPOCH_AUCTIONS;
                long r = Ads.mix(number);
                a.seller = choose(epoch, (r & 3) != 0, (r >>> 8 & 0xffff) % ACTIVE_PEOPLE);
                a.category = 10 + (r >>> 24 & 0xffff) % 5;
                a.reserve = 100 + (r >>> 40);
                a.time = number / 1000;
                a.extra = EXTRA;
                out.collect(a, a.time);
                return a.time;
            };
        });
    }

    DataStream<Bid> bids() {
        return source(Bid.class, epochs * EPOCH_BIDS, split -> {
            Bid b = new Bid();
            return (index, out) -> {
                long id = index * Jobs.PARALLELISM + split;
                long epoch = id / EPOCH_BIDS;
                long number = epoch * EPOCH_EVENTS + 1 + EPOCH_AUCTIONS + id % EPOCH_BIDS;
                long r = Ads.mix(number);
                b.auction = choose((epoch + 1) * EPOCH_AUCTIONS - 1, (r & 4) != 0, (r >>> 24 & 0xffff) % ACTIVE_AUCTIONS);
                b.bidder = choose(epoch, (r & 3) != 0, (r >>> 8 & 0xffff) % ACTIVE_PEOPLE);
                b.price = 100 + (r >>> 40);
                b.time = number / 1000;
                b.extra = EXTRA;
                out.collect(b, b.time);
                return b.time;
            };
        });
    }

    private <T> DataStream<T> source(Class<T> type, long count, Generated.Factory<T> factory) {
        return env.fromSource(new Generated<>(factory, count), WatermarkStrategy.noWatermarks(), type.getName(), Types.POJO(type));
    }

    private static long choose(long latest, boolean hot, long age) {
        long id = Math.max(latest - age, 0);
        long popular = latest / HOT_SPAN * HOT_SPAN;
        return hot ? popular : id;
    }
}
