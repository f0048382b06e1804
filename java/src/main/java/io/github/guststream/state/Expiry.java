// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The clock of a state with a time to live, and the deadlines at the end of its values. Times are in milliseconds. */
final class Expiry {
    static final String TTL = "gust.state.ttl.secs";
    static final String MAX_GAP = "gust.state.ttl.max.gap.secs";
    static final int SIZE = 4; // of a deadline

    private static final Logger LOG = LoggerFactory.getLogger(Expiry.class);
    private static final int MAX_SECONDS = 10 * 365 * 24 * 60 * 60;
    private static final int DEFAULT_MAX_GAP = 7 * 24 * 60 * 60;
    private static final int SET_TTL = 11;
    private static final int ADVANCE = 12;
    private static final int ANY_VALUES = 1;
    private static final int WITH_DEADLINES = 2;

    private final Settings settings;
    private final int format;
    private final long offset; // from the elapsed time to the state's
    private long durable; // a time that the server is known to have recorded

    /** A time to live and the longest gap in seconds, each 0 if it is not set, with the time of day and a clock that never jumps. */
    record Settings(int ttl, int maxGap, LongSupplier wall, LongSupplier elapsed) {
        static Settings of(int ttl, int maxGap) {
            return new Settings(ttl, maxGap, System::currentTimeMillis, () -> Math.floorDiv(System.nanoTime(), 1_000_000L));
        }

        /** Only a bolt's own state expires. Storm depends on every entry in the states of its checkpoint spout and of windows. */
        static Settings of(Map<String, Object> conf, String state, String component) {
            if (!state.equals(component) || component.startsWith("$")) {
                return of(0, 0);
            }
            Object ttl = conf.get(TTL) instanceof Map<?, ?> each ? each.get(component) : conf.get(TTL);
            return of(seconds(TTL, ttl), seconds(MAX_GAP, conf.get(MAX_GAP)));
        }

        private static int seconds(String key, Object value) {
            if (value == null) {
                return 0;
            }
            if (value instanceof Number n && n.doubleValue() == n.intValue() && n.intValue() >= 0 && n.intValue() <= MAX_SECONDS) {
                return n.intValue();
            }
            throw new IllegalArgumentException(key + " must be a whole number of seconds from 0 to " + MAX_SECONDS + ", not " + value);
        }
    }

    private Expiry(Settings settings, int format, long time) {
        this.settings = settings;
        this.format = format;
        offset = time - settings.elapsed().getAsLong();
        durable = time;
    }

    /** Opens a state, after giving it the configured time to live or removing one that is no longer configured. */
    static Session open(String socket, Definition definition, long wait, boolean remote, Settings settings) {
        StateException refusal = null;
        if (settings.ttl() == 0) {
            try {
                return new Session(socket, definition, wait, remote, null);
            } catch (StateException e) {
                // The server refuses a state with a time to live as it does another encoder. In the latter case it also refuses setTtl's session.
                if (e.reason() != StateException.Reason.OTHER_ENCODER) {
                    throw e;
                }
                refusal = e;
            }
        }
        long time;
        try {
            time = setTtl(socket, definition, wait, settings);
        } catch (StateException e) {
            boolean knowsNoTtl = e.reason() == StateException.Reason.VERSION;
            throw refusal != null && knowsNoTtl ? refusal : e;
        }
        return new Session(socket, definition, wait, remote, settings.ttl() == 0 ? null : new Expiry(settings, WITH_DEADLINES, time));
    }

    /** Has the server apply the settings, in a session of its own, and returns the state's time. */
    private static long setTtl(String socket, Definition definition, long wait, Settings settings) {
        int gap = settings.maxGap() == 0 ? DEFAULT_MAX_GAP : settings.maxGap();
        try (Session session = new Session(socket, definition, wait, true, new Expiry(settings, ANY_VALUES, 0))) {
            while (true) {
                Body answer = session.call(SET_TTL, body -> body.int32(settings.ttl()).int32(gap).int64(settings.wall().getAsLong()));
                boolean done = answer.int8() != 0;
                long time = answer.int64();
                String warning = answer.text();
                if (!warning.isEmpty()) {
                    LOG.warn("{}: {}", definition, warning);
                }
                if (done) {
                    return time;
                }
            }
        } catch (StateException e) {
            if (e.reason() != StateException.Reason.MALFORMED) {
                throw e;
            }
            throw new StateException(StateException.Reason.VERSION, "the supervisor is too old for " + TTL + ": " + e.getMessage(), e);
        }
    }

    private long now() {
        return settings.elapsed().getAsLong() + offset;
    }

    private Body reading(Body request) {
        return request.int64(now()).int64(settings.wall().getAsLong());
    }

    /** Completes an open request with the format of the values and a reading of the clock. */
    Body announce(Body open) {
        return reading(open.number(format));
    }

    /** Returns a value followed by the last possible deadline. */
    static byte[] forever(byte[] value) {
        return ByteBuffer.allocate(value.length + SIZE).put(value).putInt(-1).array();
    }

    /** Returns a value followed by its deadline, which is rounded up to a second. */
    byte[] withDeadline(byte[] value) {
        byte[] stored = Arrays.copyOf(value, value.length + SIZE);
        long seconds = Math.min((now() + 999) / 1000 + settings.ttl(), 0xffff_ffffL);
        ByteBuffer.wrap(stored).order(ByteOrder.LITTLE_ENDIAN).putInt(value.length, (int) seconds);
        return stored;
    }

    /**
     * Returns a stored value without its deadline, or null if it has expired. Before it hides an entry, it has the server record that the time has
     * come, so that nothing can bring the entry back. That happens at most once a second.
     */
    byte[] unexpired(byte[] stored, Session session) {
        int end = stored.length - SIZE;
        if (end < 0) {
            throw new StateException(StateException.Reason.MALFORMED, "a value of " + stored.length + " bytes has no deadline");
        }
        long deadline = 1000 * Integer.toUnsignedLong(ByteBuffer.wrap(stored).order(ByteOrder.LITTLE_ENDIAN).getInt(end));
        if (deadline > durable) {
            if (deadline > now()) {
                return Arrays.copyOf(stored, end);
            }
            durable = Math.max(durable, session.call(ADVANCE, this::reading).int64());
        }
        return null;
    }
}
