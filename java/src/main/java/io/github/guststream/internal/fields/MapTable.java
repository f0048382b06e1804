// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Traits;
import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.Instances;
import io.github.guststream.internal.codec.PreparedObjects;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The entries of one map or set: all of them in the store, and some in a {@link Cache}. A commit writes those that were put, and the mutable values
 * that were handed out.
 *
 * <p>Even a read changes the cache, and metrics are read by other threads, so every access takes the lock.
 */
final class MapTable {
    private static final Object NO_KEY = new Object();

    /**
     * What the tables of one task have in common.
     *
     * @param allKeys whether every worker that may run the topology can read keys of any class and length
     * @param large gets a table whose entries will take much of the heap
     */
    record Surroundings(Store store, PreparedObjects prepared, SharedValues shared, CacheBudget budget, boolean allKeys, Consumer<MapTable> large) {}

    /** The lock guards these three, apart from the methods that say otherwise. */
    final StoredEntries stored;
    final Cache cache;
    final IterationOrder order;
    final int number;
    final Shape shape;
    /** Earlier releases keep such a map in the snapshot, where its values go on sharing a mutable part after a restart. That must hold. */
    private final boolean keepsSharedParts;
    private final List<String> changingTypes;
    private final Thread executor = Thread.currentThread();
    private final Surroundings around;
    private volatile int size;
    /** The key of the last miss, which is usually put next. */
    private Object absent = NO_KEY;
    /** The key and the slot of the last hit, which is usually put next too. */
    private Object foundKey = NO_KEY;
    private Slot found;
    /** The last scan that has yielded a key without loading its entry, or null. It may have loaded that entry or moved on since. */
    private Scan passing;
    /** It is null until {@link #mirroredKeys} is called. */
    private ConcurrentHashMap.KeySetView<Object, Boolean> mirror;
    private int modifications;
    private boolean detached;
    private volatile String obstacle;
    private volatile String otherWriter;

    /** Opens the map with a number. Unless it exists, the store must have no entries under that number. */
    MapTable(FieldChoice choice, Shape shape, int number, boolean exists, Surroundings around) {
        this.number = number;
        this.shape = shape;
        keepsSharedParts = shape == Shape.CONCURRENT_MAP || choice.sharesValues();
        changingTypes = choice.traits().changingTypes();
        this.around = around;
        stored = new StoredEntries(choice, number, around, new Codec(around.store.get(Keys.classes(number)), around.prepared, this::visit));
        cache = new Cache(this, stored, choice, around);
        order = new IterationOrder(this);
        size = exists ? stored.open(cache::admit) : 0;
        if (shape == Shape.CONCURRENT_MAP && choice.has(Traits.Flag.KEY_SET)) {
            mirroredKeys();
        }
        cache.claimRoom(true);
    }

    private void visit(Object mutable) {
        if (around.shared.isShared(mutable, cache.flusher.encoding())) {
            needsSnapshots(SharedValues.REASON);
        }
    }

    /** Reports whether {@link #foundSharedPart} could still change anything. */
    boolean watchesParts() {
        return cache.pin() == null || keepsSharedParts || !changingTypes.isEmpty();
    }

    void foundSharedPart(Object part) {
        cache.pin("several of them hold the same " + part.getClass().getTypeName());
        if (keepsSharedParts ? !Codec.isImmutable(part) : mayChange(part)) {
            needsSnapshots(SharedValues.REASON);
        }
    }

    /** The copies that a restore makes of a part are as good as the part, unless it changes. */
    private boolean mayChange(Object part) {
        return stored.codec.canChange(part) && changingTypes.stream().map(Instances::load).anyMatch(type -> type.isInstance(part));
    }

    /** Returns why the map must become part of the snapshot, or null. */
    String obstacle() {
        return obstacle;
    }

    void needsSnapshots(String reason) {
        obstacle = reason;
    }

    boolean isKeptByKey() {
        return obstacle == null && !detached;
    }

    /** Reports whether all entries stay on the heap for now, because the bolt scans them. */
    synchronized boolean staysWhole() {
        return cache.staysWhole();
    }

    /** Returns the name of a thread other than the executor's that has changed the map, or null. */
    String otherWriter() {
        return otherWriter;
    }

    /** Returns why some entries stay on the heap because of their keys, or null. */
    synchronized String whyNumbered() {
        return stored.whyNumbered();
    }

    boolean inExecutor() {
        return Thread.currentThread() == executor;
    }

    void takesMuchHeap() {
        around.large.accept(this);
    }

    /** It needs no lock. */
    int size() {
        return size;
    }

    /** Without the lock, the result is good enough to fail fast. */
    int modifications() {
        return modifications;
    }

    synchronized int followedSlots() {
        return cache.followed.size() + stored.numbered();
    }

    synchronized Object get(Object key, Object otherwise) {
        Slot slot = find(key);
        return slot == null ? otherwise : handOut(slot);
    }

    /** Returns a key's slot, which it loads if necessary, or null. */
    synchronized Slot find(Object key) {
        if (key == foundKey && found.isOnHeap()) {
            return found;
        }
        Scan scan = passing != null && passing.isAtUnloaded(key) ? passing : null;
        passing = null;
        Slot slot = find(key, scan);
        if (slot != null) {
            remember(key, slot);
        }
        return slot;
    }

    /** An object that the bolt changes between two look-ups is another key. */
    private void remember(Object key, Slot slot) {
        if (key == slot.key || Codec.isImmutable(key)) {
            foundKey = key;
            found = slot;
        }
    }

    /** The scan is null, or has just come to the key and has not loaded it. The caller holds the lock. */
    Slot find(Object key, Scan scan) {
        Slot slot = cache.get(key, scan);
        if (slot != null) {
            slot.used |= scan == null;
            return slot;
        } else if (cache.isWhole() || key == absent) {
            return null;
        }
        KeyForms.Form form = stored.forms.of(key);
        if (form == KeyForms.Form.UNKNOWN) {
            loadAll("only the method equals of " + key.getClass().getName() + " can tell which key it is");
            return cache.get(key, null);
        }
        StoredEntries.Decoded entry = form.hasBytes() ? stored.read(key) : null;
        if (entry == null) {
            absent = Codec.isImmutable(key) ? key : NO_KEY;
            return null;
        }
        return cache.load(entry, scan);
    }

    private void loadAll(String reason) {
        cache.holdAll(reason);
        for (Scan scan = order.scan(true); scan.advance();) {
            scan.slot();
        }
    }

    /** Returns the form in which {@link SnapshotLinks} record a slot's key. */
    synchronized Object linkTo(Slot slot) {
        return KeyForms.isSimple(slot.key) ? slot.key : stored.keyOf(slot);
    }

    /** Returns what finds the keys for the results of {@link #linkTo} that are bytes. It gives an object that is no key if the entry is gone. */
    synchronized Function<byte[], Object> linkedKeys() {
        Map<Long, Object> numbered = new HashMap<>();
        for (Slot slot : cache.resident) {
            if (slot instanceof Slot.Numbered entry) {
                numbered.put(entry.number, entry.key);
            }
        }
        return link -> {
            Object key = stored.decodeKey(link);
            return key instanceof long[] entry ? numbered.getOrDefault(entry[0], NO_KEY) : key;
        };
    }

    /** Returns the slot whose value is an object, or has had it as a part at the last flush, or null. */
    synchronized Slot slotWith(Object mutable) {
        Slot slot = around.shared.slotOf(mutable, this);
        return slot == null ? cache.flusher.slotWithPart(mutable) : slot;
    }

    void forgetLastHit() {
        foundKey = NO_KEY;
        found = null;
    }

    /** Returns the present value of a slot that an iteration has yielded. */
    synchronized Object valueOf(Slot slot) {
        if (slot.isRemoved()) {
            return slot.value;
        }
        return slot.isOnHeap() ? handOut(slot) : get(slot.key, slot.value);
    }

    /** Records that a scan gives the bolt a key. Its slot is null unless it has been loaded. The caller holds the lock. */
    void handOutKey(Object key, Slot slot, Scan scan) {
        if (slot == null) {
            passing = scan;
            return;
        }
        remember(key, slot);
        if (slot instanceof Slot.Numbered && !Codec.isImmutable(key)) {
            touch(slot);
        }
    }

    /** Records that other threads may use the fetched values until the end of the bolt's call. */
    synchronized void lendValues() {
        cache.lend();
    }

    private Object handOut(Slot slot) {
        if (slot.mutable) {
            touch(slot);
        }
        return slot.value;
    }

    private void touch(Slot slot) {
        if (slot.mutable && !inExecutor()) {
            cache.pin("the thread " + Thread.currentThread().getName() + " uses them");
        }
        cache.touch(slot);
    }

    synchronized Object put(Object key, Object value) {
        Slot slot = find(key);
        if (slot == null) {
            insert(key, value);
            return null;
        }
        return replace(slot, value);
    }

    /** Gives a slot that is on the heap a value, and returns the previous one. The caller holds the lock. */
    Object replace(Slot slot, Object value) {
        noteWriter();
        Object previous = slot.value;
        if (previous != value) {
            cache.assign(slot, value);
            cache.flusher.notePut(slot);
        }
        touch(slot);
        return previous;
    }

    /** Adds a key unless it exists, and reports whether it did. */
    synchronized boolean add(Object key) {
        boolean isNew = find(key) == null;
        if (isNew) {
            insert(key, Boolean.TRUE);
        }
        return isNew;
    }

    private void insert(Object key, Object value) {
        if (!around.allKeys && !KeyForms.isSimple(key)) {
            needsSnapshots("a supervisor or Nimbus could not store such keys singly when the topology was submitted; upgrade them, and update the topology");
        }
        keysChanged();
        Slot slot = stored.newSlot(key);
        cache.admit(slot, value);
        cache.flusher.notePut(slot);
        absent = NO_KEY;
        size++;
        if (mirror != null) {
            mirror.add(key);
        }
        touch(slot);
    }

    private void keysChanged() {
        noteWriter();
        modifications++;
        order.keysChanged();
    }

    synchronized Object remove(Object key) {
        Slot slot = find(key);
        if (slot == null) {
            return null;
        }
        remove(slot);
        return slot.value;
    }

    /** Removes a slot that is on the heap. The caller holds the lock. */
    void remove(Slot slot) {
        keysChanged();
        cache.remove(slot);
        size--;
        if (mirror != null) {
            mirror.remove(slot.key);
        }
        if (!detached) {
            stored.delete(slot);
        }
    }

    synchronized void clear() {
        keysChanged();
        cache.resident.forEach(this::remove);
        cache.visits.take().stream().filter(Slot::isOnHeap).forEach(this::remove);
        if (size > 0) {
            stored.deleteAll();
        }
        cache.evictedEntries.removeAll();
        if (mirror != null) {
            mirror.clear();
        }
        size = 0;
    }

    private void noteWriter() {
        if (!inExecutor()) {
            otherWriter = Thread.currentThread().getName();
        }
    }

    /** Returns a set on the heap that has all keys from now on. Its caller must not change it. Its order is then that of all views. */
    synchronized ConcurrentHashMap.KeySetView<Object, Boolean> mirroredKeys() {
        if (mirror == null) {
            ConcurrentHashMap.KeySetView<Object, Boolean> keys = ConcurrentHashMap.newKeySet();
            for (Scan scan = order.scan(true); scan.advance();) {
                keys.add(scan.peekKey());
            }
            mirror = keys;
        }
        return mirror;
    }

    /** Reports whether a value may have come to be in a second place since the last flush. */
    synchronized boolean mayShare() {
        return cache.flusher.mayShare();
    }

    /** Lets the encoding of all of the task's fields recognize the values that have been handed out. */
    synchronized void claim() {
        cache.flusher.claim();
    }

    /** Hands the changes to the store, and returns the result of {@link Flusher#flush}. */
    synchronized double flush(int comparisons) {
        if (obstacle != null) {
            return 0;
        }
        double repeated = cache.flusher.flush(comparisons);
        stored.writeRecords(size);
        return repeated;
    }

    /** Evicts what exceeds the cache's bound. It must follow the encoding of all of the task's fields, between two calls of the bolt. */
    synchronized void shrink() {
        if (isKeptByKey()) {
            cache.shrink();
            passing = null;
        }
    }

    /** Loads all entries, and uses the store no more. It returns them as a plain map. */
    synchronized HashMap<Object, Object> detach() {
        HashMap<Object, Object> plain = new HashMap<>();
        loadAll("the map is no longer kept by key");
        cache.resident.forEach(slot -> plain.put(slot.key, slot.value));
        abandon();
        return plain;
    }

    /** Uses the store no more, because the bolt has dropped the map. Unless the analysis has shown that, all entries must have been loaded. */
    synchronized void abandon() {
        detached = true;
        close();
        cache.resident.forEach(slot -> slot.owner = false);
        cache.visits.all().forEach(slot -> slot.owner = false);
        around.shared.leave(this);
    }

    /** Gives up the cache's part of the budget. */
    synchronized void close() {
        cache.close();
    }

    /** Begins a scan in the order of all views. Unless it is to be robust, its caller checks {@link #modifications}. */
    synchronized Scan scan(boolean robust) {
        cache.flusher.noteScan();
        return mirror == null ? order.scan(robust || !inExecutor()) : order.scanOf(mirror);
    }

    /** Gives the entries the order of some keys, which they have had in the JDK's map. */
    synchronized void fixOrder(List<Object> keys) {
        order.fix(keys);
    }
}
