// SPDX-License-Identifier: Apache-2.0

import java.util.HashMap;

/** Generates the same events as examples/ysb/ads, for one of two sources. */
public final class Ads {
    static final int MAX_CAMPAIGNS = 100;
    static final byte VIEW = 0;
    /** The number of events of one source in each millisecond, at full speed. */
    static final long PER_MILLI = 5000;
    private static final int POOL_SIZE = 1 << 16;
    private static final int AD_COUNT = 1000;

    /** An event, as a POJO for which Flink generates a serializer. */
    public static final class Event {
        public long time;
        public long user;
        public byte type;
        public String ad;
        public String rest;
    }

    private final Event[] pool = new Event[POOL_SIZE];
    private final int source;
    private final long keys;
    private final long perMilli;
    private long time;
    private long timeEnds;

    Ads(int source, long keys, long perMilli) {
        this.source = source;
        this.keys = keys;
        this.perMilli = perMilli;
        String[] ids = new String[AD_COUNT];
        String[] rests = new String[AD_COUNT];
        for (int ad = 0; ad < AD_COUNT; ad++) {
            ids[ad] = uuid(ad);
            rests[ad] = uuid(AD_COUNT + ad) + uuid(2 * AD_COUNT + ad) + "192.0.2.10";
        }
        for (int i = 0; i < POOL_SIZE; i++) {
            Event e = new Event();
            e.type = (byte) (i % 3);
            e.ad = new String(ids[(int) ((mix(POOL_SIZE + i) >>> 1) % AD_COUNT)].toCharArray());
            e.rest = new String(rests[i % AD_COUNT].toCharArray());
            pool[i] = e;
        }
        for (int i = POOL_SIZE - 1; i > 0; i--) {
            Event other = pool[(int) ((mix(i) >>> 1) % (i + 1))];
            byte type = other.type;
            other.type = pool[i].type;
            pool[i].type = type;
        }
    }

    /** Stamps and returns a pooled event. The index must not decrease. */
    Event event(long index) {
        if (index >= timeEnds) {
            time = index / perMilli;
            timeEnds = (time + 1) * perMilli;
        }
        Event e = pool[(int) (index + source * (POOL_SIZE / 2)) & (POOL_SIZE - 1)];
        long random = mix(2 * index + source);
        e.time = time;
        e.user = Math.multiplyHigh(random, keys) + (random >> 63 & keys);
        return e;
    }

    /** Returns the campaign of each ad. */
    static HashMap<String, Long> campaigns(long keys) {
        HashMap<String, Long> campaigns = new HashMap<>();
        for (int ad = 0; ad < AD_COUNT; ad++) {
            campaigns.put(uuid(ad), ad % keys);
        }
        return campaigns;
    }

    private static String uuid(long seed) {
        return new java.util.UUID(mix(2 * seed), mix(2 * seed + 1)).toString();
    }

    /** Returns the pseudo-random number with the index n of the SplitMix64 generator. */
    static long mix(long n) {
        long x = (n + 1) * 0x9e3779b97f4a7c15L;
        x = (x ^ x >>> 30) * 0xbf58476d1ce4e5b9L;
        x = (x ^ x >>> 27) * 0x94d049bb133111ebL;
        return x ^ x >>> 31;
    }
}
