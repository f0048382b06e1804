// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;

/**
 * Iterates over the entries of a state that has no time to live, in the order of their keys' hashes. Each of the server's pages covers the next range
 * of hashes, so it is enough to sort one page at a time and to merge the client's changes into them.
 */
final class SortedEntries implements Iterator<Map.Entry<byte[], byte[]>> {
    private static final int PAGE = 1 << 20;
    /** Sorting replaces the lowest bits of a hash by the entry's index. */
    private static final long INDEX = (1L << 28) - 1;

    /** Fetches the page that begins at a cursor. */
    interface Pages {
        Body page(long cursor, int bytes);
    }

    /** Its position is the upper part of the key's hash, as a signed number of the same order. */
    private record Placed(long position, byte[] getKey, byte[] getValue) implements Map.Entry<byte[], byte[]> {
        Placed(byte[] key, long hash, byte[] value) {
            this((hash ^ Long.MIN_VALUE) & ~INDEX, key, value);
        }

        boolean precedes(Placed other) {
            return position == other.position ? Arrays.compare(getKey, other.getKey) < 0 : position < other.position;
        }

        @Override
        public byte[] setValue(byte[] value) {
            throw new UnsupportedOperationException();
        }
    }

    private final Pages pages;
    private final Changes over;
    private final byte first;
    private final Placed[] changed;
    private int nextChanged;
    private Placed[] page = {};
    private int nextInPage;
    private long cursor;
    private boolean atLastPage;

    SortedEntries(Pages pages, Changes over, byte first) {
        this.pages = pages;
        this.over = over;
        this.first = first;
        List<Placed> puts = new ArrayList<>();
        for (int at = over.after(0); at != Changes.ABSENT; at = over.after(over.next(at))) {
            byte[] key = over.key(at);
            byte[] value = isWanted(key) ? over.sharedValue(at) : null;
            if (value != null) {
                puts.add(new Placed(key, XxHash64.hash(key), value));
            }
        }
        changed = sort(puts);
    }

    private boolean isWanted(byte[] key) {
        return key.length > 0 && key[0] == first;
    }

    private static Placed[] sort(List<Placed> entries) {
        long[] order = new long[entries.size()];
        Arrays.setAll(order, i -> entries.get(i).position | i);
        Arrays.sort(order);
        Placed[] sorted = new Placed[order.length];
        for (int i = 0; i < order.length; i++) {
            Placed next = entries.get((int) (order[i] & INDEX));
            int at = i;
            for (; at > 0 && next.precedes(sorted[at - 1]); at--) {
                sorted[at] = sorted[at - 1];
            }
            sorted[at] = next;
        }
        return sorted;
    }

    private void fetch() {
        Body body = pages.page(cursor, PAGE);
        cursor = body.int64();
        atLastPage = cursor == 0;
        List<Placed> entries = new ArrayList<>();
        for (int left = body.int32(); left > 0; left--) {
            byte[] key = body.bytes();
            byte[] value = body.bytes();
            long hash = XxHash64.hash(key);
            if (isWanted(key) && over.find(hash, key) == Changes.ABSENT) {
                entries.add(new Placed(key, hash, value));
            }
        }
        page = sort(entries);
        nextInPage = 0;
    }

    @Override
    public boolean hasNext() {
        while (nextInPage == page.length && !atLastPage) {
            fetch();
        }
        return nextInPage < page.length || nextChanged < changed.length;
    }

    @Override
    public Map.Entry<byte[], byte[]> next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        if (nextInPage == page.length) {
            return changed[nextChanged++];
        }
        boolean changeFirst = nextChanged < changed.length && changed[nextChanged].precedes(page[nextInPage]);
        return changeFirst ? changed[nextChanged++] : page[nextInPage++];
    }
}
