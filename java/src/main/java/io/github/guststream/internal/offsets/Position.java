// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32;

/**
 * An offset to commit, and the finished ranges above it in ascending order. The ranges follow Storm's own JSON in the commit's metadata, where
 * Storm's spout does not look. java/FORMAT.md has the format.
 */
record Position(long offset, List<Range> ranges) {
    /** Brokers allow 4 KiB of metadata by default. */
    static final int MAX_RANGES = 40;

    private static final String MARK = " gust1:";
    private static final Pattern RANGE = Pattern.compile("(\\d{1,18})-(\\d{1,18})@(-?\\d{1,18})/(-?\\d{1,9})");

    /** Returns the text to append to Storm's metadata. {@code owner} names the topology, the topic's id and the partition. */
    String encode(String owner) {
        if (ranges.isEmpty()) {
            return "";
        }
        String list = ranges.stream().map(Position::textOf).collect(Collectors.joining(","));
        return MARK + checksum(owner, offset, list) + ":" + list;
    }

    private static String textOf(Range range) {
        return range.from() + "-" + range.to() + "@" + range.newest().timestamp() + "/" + range.newest().leaderEpoch();
    }

    /** Reads a commit. It has no ranges if they are damaged, or were written for another owner or beside another offset. */
    static Position decode(String owner, long offset, String metadata) {
        Position bare = new Position(offset, List.of());
        int at = metadata.lastIndexOf(MARK);
        if (at < 0) {
            return bare;
        }
        String[] parts = metadata.substring(at + MARK.length()).split(":", 2);
        if (parts.length < 2 || !parts[0].equals(checksum(owner, offset, parts[1]))) {
            return bare;
        }
        List<Range> ranges = new ArrayList<>();
        long floor = offset;
        for (String text : parts[1].split(",", MAX_RANGES)) {
            Matcher numbers = RANGE.matcher(text);
            if (!numbers.matches()) {
                return bare;
            }
            Stamp newest = new Stamp(Long.parseLong(numbers.group(3)), Integer.parseInt(numbers.group(4)));
            Range range = new Range(Long.parseLong(numbers.group(1)), Long.parseLong(numbers.group(2)), newest);
            if (range.from() < floor || range.length() <= 0) {
                return bare;
            }
            ranges.add(range);
            floor = range.to();
        }
        return new Position(offset, ranges);
    }

    private static String checksum(String owner, long offset, String list) {
        CRC32 sum = new CRC32();
        sum.update((owner + "\n" + offset + "\n" + list).getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(sum.getValue());
    }
}
