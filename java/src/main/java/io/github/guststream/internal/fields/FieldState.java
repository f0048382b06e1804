// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Traits;
import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.JdkInternals;
import io.github.guststream.internal.codec.PreparedObjects;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The kept fields of one task. All of them are committed in one write, so they agree with each other after a crash. */
final class FieldState {
    static final String PART = "fields";
    static final String ENCODER = "gust fields 1";

    private static final Logger LOG = LoggerFactory.getLogger(FieldState.class);

    private final String component;
    private final Store store;
    private final CacheBudget budget;
    private final Warnings warnings;
    private final int version;
    private final SharedValues shared = new SharedValues();
    private final Map<String, KeptField> fields = new TreeMap<>();
    private PreparedObjects prepared;
    private Codec codec;
    private StoredSnapshot snapshot;
    private SnapshotLinks links;
    private MapTable[] tables = {};
    private KeptField[] watched = {};
    private long encodingNanos;
    private int commits;
    private boolean restored;

    /** Finds the fields of a bolt that has been prepared, and checks that their content can be stored. Only then is the store opened. */
    FieldState(String component, Object bolt, List<FieldChoice> choices, Supplier<Store> opener, CacheBudget budget, Warnings warnings, int version) {
        this.component = component;
        this.warnings = warnings;
        this.version = version;
        this.budget = budget;
        List<FieldChoice> selected = choices.stream().filter(choice -> choice.history().selects(version)).toList();
        select(bolt, selected);
        store = opener.get();
        Set<String> stored = selected.size() < choices.size() ? storedPaths() : Set.of();
        List<FieldChoice> kept = choices.stream().filter(choice -> selected.contains(choice) || stored.contains(choice.path())).toList();
        if (kept.size() > selected.size()) {
            select(bolt, kept);
        }
    }

    private Set<String> storedPaths() {
        try {
            return Catalog.read(store).keySet();
        } catch (FieldException e) {
            return Set.of(); // The restore reports the damage.
        }
    }

    private void select(Object bolt, List<FieldChoice> choices) {
        fields.clear();
        prepared = new PreparedObjects(bolt, choices.stream().anyMatch(FieldChoice::internsStrings), version >= FieldSettings.KEYS_VERSION,
                version >= FieldSettings.LAMBDAS_VERSION);
        choices.forEach(choice -> fields.put(choice.path(), new KeptField(choice, new FieldPath(bolt, choice.path()))));
        fields.keySet().removeIf(path -> choices.stream().anyMatch(outer -> path.startsWith(outer.path() + ".")));
        ObjectSources.name(bolt, fields, prepared.namedObjects);
        if (version >= FieldSettings.KEYS_VERSION) {
            ObjectSources.nameValues(bolt, fields, prepared.comparedValues);
        }
        Codec surveyor = new Codec(null, prepared, mutable -> { });
        fields.forEach((path, kept) -> {
            Object value = kept.field.get();
            boolean createdLater = value == null && kept.choice.has(Traits.Flag.ASSIGNED);
            if (kept.obstacle == null && kept.choice.has(Traits.Flag.SIZE_WATCHED) && !JdkInternals.areOpen()) {
                kept.obstacle = "a gauge refers to it, and this JVM denies access to sun.misc.Unsafe";
            } else if (kept.obstacle == null && Shape.of(value) == null && !createdLater) {
                kept.obstacle = value == null ? "it is null after prepare"
                        : "it is an instance of " + value.getClass().getTypeName() + " and not a plain HashMap or HashSet";
            }
            // What an earlier version cannot keep by key may be in a stored snapshot, which refers to the originals.
            boolean mayBeInSnapshot = kept.obstacle != null || !kept.isByKeyInAllVersions();
            if (mayBeInSnapshot || kept.choice.has(Traits.Flag.UNNAMED_TOOLS)) {
                surveyor.survey(path, value);
            }
        });
    }

    /** Gives the fields their stored content. A field that has none keeps what {@code prepare} has loaded. Nothing is committed. */
    void restore(boolean dropOnChange, List<String> droppable) {
        boolean inPieces = version >= FieldSettings.PIECES_VERSION;
        prepared.largeObjects.storeIn(name -> store.get(Keys.namedObject(name)), (content, name) -> store.put(Keys.namedObject(name), content));
        Map<String, Catalog.Line> stored = Catalog.read(store);
        snapshot = new StoredSnapshot(store, inPieces);
        Set<String> dropped = new HashSet<>();
        RestoreCheck check = new RestoreCheck(component, fields, store, prepared, stored, dropped);
        try {
            check.run(snapshot, dropOnChange, droppable);
        } catch (FieldException e) {
            if (!dropOnChange) {
                throw e;
            }
            LOG.warn("Bolt {} starts with empty state, because {} is drop and {}", component, FieldSettings.ON_CHANGE, e.getMessage());
            store.emptying();
            store.entries().forEachRemaining(entry -> store.delete(entry.getKey()));
            stored.clear();
            snapshot = new StoredSnapshot(store, inPieces);
        }
        if (!Collections.disjoint(dropped, fields.keySet())) {
            store.emptying();
        }
        byte[] bytes = check.bytesToRestore(snapshot);
        dropped.stream().map(stored::remove).filter(line -> line != null && line.map() != Catalog.SNAPSHOT)
                .forEach(line -> StoredEntries.erase(store, line.map()));
        restored = !stored.isEmpty();
        links = new SnapshotLinks(store);
        codec = new Codec(store.get(Keys.classes(Catalog.SNAPSHOT)), prepared, this::visit);
        codec.onClaim(object -> links.knows(object) || shared.isValueOfOther(object, null));
        stored.values().stream().filter(line -> line.map() != Catalog.SNAPSHOT).forEach(this::restoreMap);
        if (bytes != null) {
            // Some bolts compare a field with a string literal by identity.
            IntFunction<Object> objects = codec.restore(bytes, dropped, (path, value) -> Optional.ofNullable(fields.get(path))
                    .ifPresent(kept -> kept.field.set(value instanceof String text && !prepared.namedObjects.has(text) ? text.intern() : value)));
            links.restore(bytes, objects, fields, dropped);
        }
        fields.values().stream().filter(kept -> kept.replacement == null && kept.obstacle == null).forEach(this::replaceMap);
        fields.values().forEach(kept -> kept.linkedKeys = null);
        warnings.checkSelection(fields);
        writeCatalog();
    }

    /** A field that is stored by key stays so whatever the version, because it may have outgrown a snapshot. */
    private void restoreMap(Catalog.Line line) {
        KeptField kept = fields.get(line.path());
        if (kept != null) {
            Shape stored = Shape.of(line);
            Object existing = kept.field.get();
            boolean fits = existing == null || stored.fits(existing);
            boolean byKey = kept.obstacle == null && fits;
            MapTable table = open(kept, byKey && existing != null ? Shape.of(existing) : stored, line.map(), true);
            kept.linkedKeys = table.linkedKeys();
            if (byKey) {
                kept.replace(table);
                kept.retire(existing);
                return;
            }
            HashMap<Object, Object> entries = table.detach();
            kept.field.set(stored.fits(existing) ? Shape.fill(existing, entries) : stored.plain(entries));
        }
        StoredEntries.erase(store, line.map());
    }

    private void replaceMap(KeptField kept) {
        BitSet taken = new BitSet();
        maps().forEach(other -> taken.set(other.table().number));
        int number = taken.nextClearBit(1);
        Object plain = kept.field.get();
        Shape shape = Shape.of(plain);
        kept.rejected = plain;
        if (shape == null) {
            kept.obstacle = plain == null ? "it is null" : "its stored value is not a plain HashMap or HashSet";
        } else if (!kept.isByKeyInAllVersions() && version < FieldSettings.SHAPES_VERSION) {
            kept.obstacle = "a supervisor or Nimbus could not keep it by key when the topology was submitted; upgrade them, and update the topology";
        } else if (number > Keys.MAX_MAP) {
            kept.obstacle = "the bolt has more than " + Keys.MAX_MAP + " maps";
        } else {
            MapTable table = open(kept, shape, number, false);
            shape.move(plain, table);
            kept.replace(table);
            kept.retire(plain);
            kept.obstacle = null;
            kept.rejected = null;
        }
    }

    private MapTable open(KeptField kept, Shape shape, int number, boolean exists) {
        return new MapTable(kept.choice, shape, number, exists, new MapTable.Surroundings(store, prepared, shared, budget,
                version >= FieldSettings.KEYS_VERSION, table -> warnings.takesMuchHeap(kept)));
    }

    /** Must follow each change of the way in which a field is kept. */
    private void writeCatalog() {
        tables = maps().stream().map(KeptField::table).toArray(MapTable[]::new);
        watched = fields.values().stream().filter(kept -> kept.watched != null).toArray(KeptField[]::new);
        fields.forEach((path, kept) -> LOG.info("Bolt {} keeps its field {} as a {}", component, path, kept.how()));
        Catalog.write(store, fields.values().stream().map(kept -> kept.line("")).toList());
    }

    /** Adds to the catalog what the commits since the last time have cost. If they have written nothing, it stays as it is. */
    void noteCosts() {
        long written = snapshot.cost.bytes + Arrays.stream(tables).mapToLong(table -> table.stored.cost.bytes).sum();
        if (commits == 0 || written == 0) {
            return;
        }
        String ofSnapshot = snapshot.cost.take(commits);
        Catalog.write(store, fields.values().stream().map(kept -> kept.line(kept.replacement == null
                ? codec.fieldBytes.getOrDefault(kept.field.path, 0) + " " + ofSnapshot
                : kept.table().size() + " " + kept.table().stored.cost.take(commits))).toList());
        commits = 0;
    }

    /** An immutable object is linked if the analysis has asked for that, and is otherwise no reason for a snapshot. */
    private void visit(Object object) {
        if (links.visit(object) || Codec.isImmutable(object)) {
            return;
        }
        if (!shared.isShared(object, null) && object instanceof Replacement replacement) {
            replacement.table().needsSnapshots("another kept field refers to it");
        }
    }

    /**
     * Encodes all fields, and begins to commit them. It also compares up to so many of each map's other mutable values with their stored bytes, and
     * evicts what exceeds the caches' bound. The previous commit must have succeeded.
     */
    CompletableFuture<Void> commit(int comparisons) {
        encodingNanos = 0;
        commits++;
        takeNewCollections();
        moveMapsToSnapshot();
        do {
            if (mayShare()) {
                Arrays.stream(tables).forEach(MapTable::claim);
            }
            for (MapTable table : tables) {
                long start = System.nanoTime();
                double repeated = table.flush(comparisons);
                long took = System.nanoTime() - start;
                table.stored.cost.nanos += took;
                encodingNanos += table.followedSlots() > 0 ? (long) (took * repeated) : 0;
            }
            writeSnapshot();
        } while (moveMapsToSnapshot());
        CompletableFuture<Void> durable = store.commitInBackground();
        Arrays.stream(tables).forEach(MapTable::shrink);
        return durable;
    }

    /** A bolt that assigns a new map to its field, and drops the old one within that call, has only cleared it. */
    private void takeNewCollections() {
        for (KeptField kept : fields.values()) {
            if (!kept.hasNewCollection()) {
                continue;
            }
            Object plain = kept.field.get();
            MapTable table = kept.table();
            if (table != null && table.isKeptByKey() && table.shape == Shape.of(plain)) {
                table.clear();
                table.shape.move(plain, table);
                kept.field.set(kept.replacement);
            } else {
                String before = kept.how();
                moveMapsToSnapshot();
                replaceMap(kept);
                if (kept.replacement != null || !kept.how().equals(before)) {
                    writeCatalog();
                }
            }
        }
    }

    /** Values that refer to nothing, and that were only fetched, can be in a second place only if another value or the snapshot refers to them. */
    private boolean mayShare() {
        return Arrays.stream(tables).anyMatch(MapTable::mayShare)
                || fields.values().stream().anyMatch(kept -> kept.replacement == null && !Codec.isPlain(kept.field.get()));
    }

    /** Is called after each call of the bolt. */
    void showSizes() {
        for (KeptField kept : watched) {
            kept.watched.show(kept.table().size());
        }
    }

    PreparedObjects prepared() {
        return prepared;
    }

    /** Reports whether a cache has grown so much that the commit which shrinks it must not wait. */
    boolean isCrowded() {
        for (MapTable table : tables) {
            if (table.cache.isCrowded()) {
                return true;
            }
        }
        return false;
    }

    /** Makes part of the snapshot the maps whose entries can no longer be stored singly, and reports whether there were any. */
    private boolean moveMapsToSnapshot() {
        boolean moved = false;
        for (KeptField kept : maps()) {
            MapTable table = kept.table();
            boolean reassigned = kept.field.get() != kept.replacement;
            if (reassigned || table.obstacle() != null) {
                kept.obstacle = reassigned ? "the bolt has assigned another object to it" : table.obstacle();
                kept.giveBack();
                StoredEntries.erase(store, table.number);
                moved = true;
            }
        }
        if (moved) {
            writeCatalog();
        }
        return moved;
    }

    private void writeSnapshot() {
        long start = System.nanoTime();
        Map<String, Object> values = snapshotFields();
        links.begin(maps());
        ByteBuffer bytes = values.isEmpty() ? ByteBuffer.allocate(0) : codec.lendSnapshot(values);
        links.write(bytes, codec);
        if (codec.classesChanged()) {
            store.put(Keys.classes(Catalog.SNAPSHOT), codec.classes());
        }
        snapshot.write(bytes);
        long took = System.nanoTime() - start;
        snapshot.cost.nanos += took;
        encodingNanos += took;
    }

    /** Returns the fields of the snapshot by their paths. */
    Map<String, Object> snapshotFields() {
        Map<String, Object> values = new LinkedHashMap<>();
        fields.forEach((path, kept) -> {
            if (kept.replacement == null) {
                values.put(path, kept.field.get());
            }
        });
        return values;
    }

    /** Returns the last snapshot, which is empty if all fields are maps. */
    StoredSnapshot.Version snapshot() {
        return snapshot.current();
    }

    /** Returns the paths of the fields in which the last snapshot differs from an earlier one. */
    List<String> changedSince(StoredSnapshot.Version earlier) {
        if (earlier.length() == 0 || snapshot().length() == 0 || earlier == snapshot()) {
            return List.of();
        }
        Map<String, Object> before = codec.inspect(earlier.bytes(), Set.of());
        Map<String, Object> now = codec.inspect(snapshot().bytes(), Set.of());
        return before.keySet().stream().filter(path -> !Arrays.equals(codec.encode(before.get(path)), codec.encode(now.get(path)))).toList();
    }

    /** Returns the fields that are kept by key. */
    List<KeptField> maps() {
        return fields.values().stream().filter(kept -> kept.replacement != null).toList();
    }

    /** Returns how long the last commit took to encode the snapshot and the mutable values that recur. That cost does not follow the number of tuples. */
    long encodingNanos() {
        return encodingNanos;
    }

    /** Returns the highest number of mutable values that one map has on the heap. */
    int mutableValues() {
        return Arrays.stream(tables).mapToInt(MapTable::followedSlots).max().orElse(0);
    }

    /** Reports whether the fields have come from an earlier worker. */
    boolean wasRestored() {
        return restored;
    }

    Set<String> paths() {
        return fields.keySet();
    }

    /** Gives the bolt plain maps again, and leaves the store as it was at the last commit. */
    void abandon() {
        store.abandoning();
        maps().forEach(KeptField::giveBack);
        close();
    }

    void close() {
        Arrays.stream(tables).forEach(MapTable::close);
        store.close();
    }
}
