// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.codec.Substitution;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/**
 * The values of a failed attempt, whose replay has got new copies. A change through a reference to an old one would reach no entry, so it fails the
 * commit. The worker's restart then ends all such references.
 */
final class AbandonedValues implements Substitution {
    private record Watched(Object value, byte[] bytes) {}

    private record StillFollowed(int index) {}

    private final Object state;
    /** Nothing that it writes is stored, so its classes stay out of the state's table. */
    private final Codec codec = new Codec(null, this);
    private final List<Watched> watched = new ArrayList<>();
    /** The objects in the followed values, and their indexes. They may change, although an abandoned value holds them too. */
    private final List<Object> followedParts = new ArrayList<>();
    private Map<Object, Integer> indexes = Map.of();

    AbandonedValues(Object state) {
        this.state = state;
    }

    /** The value is compared from the next {@link #watch} on. */
    void add(Object value) {
        watched.add(new Watched(value, null));
    }

    /** Takes the present content of all values as the one that they must keep, and returns the sum of the weights for their encoded sizes. */
    long watch(Collection<Followed> followed, LongUnaryOperator weight) {
        forgetFollowedParts();
        if (watched.isEmpty()) {
            return 0;
        }
        followed.forEach(one -> forEachPart(one.value, followedParts::add));
        indexes = new IdentityHashMap<>();
        for (int i = 0; i < followedParts.size(); i++) {
            indexes.put(followedParts.get(i), i);
        }
        watched.removeIf(one -> indexes.containsKey(one.value));
        watched.replaceAll(one -> new Watched(one.value, encode(one.value)));
        return watched.stream().mapToLong(one -> one.bytes == null ? 0 : one.bytes.length).map(weight).sum();
    }

    void check() {
        for (Watched one : watched) {
            if (!Arrays.equals(one.bytes, encode(one.value))) {
                Object named = one.value instanceof SharedObjects.Group group ? group.objects().get(0) : one.value;
                throw new IllegalStateException("An instance of " + named.getClass().getTypeName() + " that a failed batch has used was changed later, but the "
                        + state + " has replaced it with a copy from before that batch. The worker restarts and repeats this batch, so that the change"
                        + " is not lost. To avoid that, get the value from the state again in each batch.");
            }
        }
    }

    /** Runs a garbage collection, and keeps only the objects that something else refers to. */
    void thinOut(Runnable collection) {
        List<WeakReference<Object>> weak = new ArrayList<>();
        watched.forEach(one -> forEachPart(one.value, part -> weak.add(new WeakReference<>(part))));
        watched.clear();
        forgetFollowedParts();
        collection.run();
        weak.stream().map(WeakReference::get).filter(Objects::nonNull).forEach(this::add);
    }

    private void forgetFollowedParts() {
        followedParts.clear();
        indexes = Map.of();
    }

    private void forEachPart(Object value, Consumer<Object> action) {
        action.accept(value);
        try {
            codec.encodeParts(value, (part, number) -> {
                if (part != value) {
                    action.accept(part);
                }
            });
        } catch (CodecException expected) {
            // The failed attempt may have left something in it that cannot be stored. It is then watched only as a whole.
        }
    }

    /** Returns null for a value that cannot be stored. */
    private byte[] encode(Object value) {
        try {
            return codec.encode(value);
        } catch (CodecException e) {
            return null;
        }
    }

    @Override
    public Object replace(Object object) {
        Integer index = indexes.isEmpty() ? null : indexes.get(object);
        return index == null ? object : new StillFollowed(index);
    }

    @Override
    public Object resolve(Record decoded) {
        return decoded instanceof StillFollowed part ? followedParts.get(part.index) : decoded;
    }
}
