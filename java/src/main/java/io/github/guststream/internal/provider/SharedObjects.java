// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.Substitution;
import io.github.guststream.internal.store.Keys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The objects on the heap that several values of a state hold. Each is stored once, in a record that is followed like a value, and the values have
 * only its id. Objects that refer to each other in a cycle are in one record, so a record can be decoded after those that it refers to.
 */
final class SharedObjects implements Substitution {
    static final int ID_LENGTH = 16;

    /** What a value stores for such an object. The names of these two records and of their components are stored. */
    record Reference(String id) {}

    /** The value of the record that has the first id. The record of each other id has only that first id. */
    record Group(List<String> ids, List<Object> objects) {}

    private record Member(Reference reference, Followed group) {}

    /** The records of the objects that have been replaced since this was last cleared. */
    final List<Followed> referred = new ArrayList<>();
    private final Map<Object, Member> members = new IdentityHashMap<>();
    private final Map<String, Object> objects = new HashMap<>();
    /** It brings an id's object onto the heap. */
    private Function<String, Object> loader = id -> null;
    private Followed encoding;
    private boolean suspended;
    private boolean noting;

    static Group groupOf(Followed followed) {
        return (Group) followed.value;
    }

    void loadWith(Function<String, Object> given) {
        loader = given;
    }

    /** Returns the record for an object that has just turned out to be shared. */
    Followed create(Object object) {
        String id = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
        Followed followed = new Followed(Keys.shared(id), new Group(new ArrayList<>(List.of(id)), new ArrayList<>(List.of(object))));
        followed.ids = groupOf(followed).ids;
        enter(followed);
        return followed;
    }

    void enter(Followed followed) {
        Group group = groupOf(followed);
        for (int i = 0; i < group.ids.size(); i++) {
            members.put(group.objects.get(i), new Member(new Reference(group.ids.get(i)), followed));
            objects.put(group.ids.get(i), group.objects.get(i));
        }
    }

    void leave(Followed followed) {
        followed.ids.forEach(id -> members.remove(objects.remove(id)));
    }

    boolean has(Object object) {
        return members.containsKey(object);
    }

    /** Returns null unless the object is on the heap. */
    Object find(String id) {
        return objects.get(id);
    }

    /** Runs an encoding of a value. That of a record contains its own objects. */
    <T> T within(Followed followed, Supplier<T> work) {
        encoding = followed;
        try {
            return work.get();
        } finally {
            encoding = null;
        }
    }

    /** Is like {@link #within}, and fills {@link #referred}. */
    <T> T noting(Followed followed, Supplier<T> work) {
        referred.clear();
        noting = true;
        try {
            return within(followed, work);
        } finally {
            noting = false;
        }
    }

    /** The bytes of a key must not depend on what else refers to its parts. */
    void suspend(boolean forKey) {
        suspended = forKey;
    }

    @Override
    public Object replace(Object object) {
        Member member = suspended || members.isEmpty() ? null : members.get(object);
        if (member == null || member.group == encoding) {
            return object;
        } else if (noting) {
            referred.add(member.group);
        }
        return member.reference;
    }

    @Override
    public Object resolve(Record decoded) {
        if (!(decoded instanceof Reference reference)) {
            return decoded;
        }
        Object found = objects.get(reference.id);
        return found != null ? found : loader.apply(reference.id);
    }
}
