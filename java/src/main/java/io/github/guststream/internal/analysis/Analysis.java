// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Finding.Verdict;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The state of one bolt or spout, as its byte code shows it. An instance is not safe for concurrent use. */
public final class Analysis {
    private static final long STEPS = 1_000_000;
    /** The steps for walking the finished heap, which are cheaper and keep no memory. */
    private static final long READING_STEPS = 20_000_000;
    /** How many calls deep libraries are followed. If that takes too many steps, the next depth is tried. */
    private static final int[] LIBRARY_DEPTHS = {5, 2, 0};
    private static final int MAX_PATH = 4;
    private static final Pattern LOCAL_STREAM = Pattern.compile("java/(io/.*|util/zip/.*|nio/channels/FileChannel)|.*(Reader|InputStream)");
    private static final List<String> READERS = List.of("java/io/Reader", "java/io/InputStream", "java/io/RandomAccessFile", "java/util/Scanner");
    private static final Pattern EXECUTORS = Pattern.compile("org\\.apache\\.storm\\.topology\\."
            + "(BasicBoltExecutor|CheckpointTupleForwarder|(Base)?StatefulBoltExecutor)");
    private static final String REGEX = "java/util/regex/Pattern";

    final OlderReleases olderReleases = new OlderReleases();
    private final Heap heap;
    private final Classes classes;
    private final Instance bolt;
    private final Escapes escapes;
    private final Set<Instance> shared;
    private final Map<ClassInfo.Method, Set<Phase>> reached;
    private final SetUps setUps;
    private final StoredTypes storedTypes;
    private final StatefulUtilities tools;
    /** The changed fields by their paths, including the fields of helpers that are kept whole. */
    private final Map<String, Guards.Place> places = new LinkedHashMap<>();
    /** The paths of the fields that {@code execute} changes only by advancing them, such as iterators. */
    private final Set<String> cursors = new HashSet<>();
    private final Map<String, Dependencies.Site> sites = new HashMap<>();
    /** The changed fields, before the set-ups and the dependencies among them are considered. */
    private List<Finding> candidates;
    private List<Finding> changed;
    /** The changed fields with each helper divided into its own, since a user may name some of those. */
    private List<Finding> leaves = List.of();
    private final Map<String, List<Finding>> partsOfHelpers = new HashMap<>();
    private boolean tooLarge;
    private Uses uses;

    private Analysis(ClassLoader files, String type, List<String> serialized, int libraryDepth) {
        Budget budget = new Budget(STEPS);
        classes = new Classes(files, budget);
        for (String supertype : classes.supertypes(type)) {
            if (classes.find(supertype) == null) {
                throw new AnalysisException("the class " + supertype.replace('/', '.') + " is missing or cannot be read");
            }
        }
        classes.adopt(type);
        serialized.stream().filter(other -> classes.is(other, "org/apache/storm/topology/IComponent")).forEach(classes::adopt);
        heap = new Heap(classes, budget);
        Interpreter interpreter = new Interpreter(heap, serialized, libraryDepth);
        bolt = interpreter.run(type);
        reached = interpreter.reached();
        budget.add(READING_STEPS);
        escapes = new Escapes(heap, bolt);
        setUps = new SetUps(heap, reached);
        storedTypes = new StoredTypes(heap);
        tools = new StatefulUtilities(heap);
        // A scoped value gives an object only to the call that has bound it.
        Stream<Instance> scoped = heap.statics.knownFields().flatMap(field -> field.objects.stream()).filter(object -> object.is("java/lang/ScopedValue"));
        shared = data(List.of(heap.statics), Stream.concat(Stream.of(bolt), scoped).toList());
    }

    /**
     * Analyses a class, or throws an {@link AnalysisException}. The class loader is asked only for resources. {@code serialized} names the classes
     * of the objects that were submitted with the component, which show what implements the interfaces that its constructor takes.
     */
    public static Analysis of(ClassLoader files, String className, Collection<String> serialized) {
        List<String> types = serialized.stream().map(name -> name.replace('.', '/')).distinct().sorted().toList();
        AnalysisException failure = null;
        for (int depth : LIBRARY_DEPTHS) {
            try {
                return new Analysis(files, className.replace('.', '/'), types, depth);
            } catch (AnalysisException e) {
                failure = e;
            } catch (RuntimeException e) {
                throw new AnalysisException("its byte code is not understood (" + e + ")"); // No verifier has seen these classes.
            }
        }
        throw failure;
    }

    /** Returns why no field can be kept of a bolt that Storm's client has wrapped in a class, or null. */
    public static String refusalOfExecutor(String className) {
        if (className.matches("org\\.apache\\.storm\\.topology\\.\\w*WindowedBoltExecutor")) {
            return "it is a windowed bolt, whose window Storm rebuilds by replaying tuples";
        }
        return className.matches("org\\.apache\\.storm\\.(coordination|trident)\\..*")
                ? "it is a batch bolt, whose batches Storm rebuilds by replaying them" : null;
    }

    /** Returns the fields that {@code execute} can change, the static ones last. */
    public List<Finding> changedFields() {
        if (changed == null) {
            changed = List.copyOf(findChangedFields());
        }
        return changed;
    }

    private List<Finding> findChangedFields() {
        candidates = changedFields("", List.of(bolt));
        candidates.replaceAll(finding -> mayBeLeftOut(finding) ? uses().judge(finding) : finding);
        if (isSpout()) {
            return Stream.concat(candidates.stream(), staticFields().stream()).toList();
        }
        List<Finding> found = new ArrayList<>(withSetUps(Guards.leaveOutFlags(setUps, places, candidates, this::followsTuples)));
        found.addAll(doubtfulFields("", List.of(bolt), List.copyOf(found)));
        found.addAll(staticFields());
        heap.budget.add(READING_STEPS);
        leaves = withDependencies(found.stream().flatMap(this::leavesOf).toList());
        return withDependencies(found);
    }

    private List<Finding> withDependencies(List<Finding> found) {
        return found.size() < 2 ? found : new Dependencies(heap, setUps, sites, uses().flows()).apply(found);
    }

    private Stream<Finding> leavesOf(Finding finding) {
        List<Finding> parts = partsOfHelpers.getOrDefault(finding.path(), List.of());
        return parts.isEmpty() ? Stream.of(finding) : parts.stream().flatMap(this::leavesOf);
    }

    /** Returns the instance fields of a bolt as release 0.6.0 has judged them. It must follow {@link #changedFields()}. */
    List<Finding> fieldsOfEarlierRelease() {
        heap.budget.add(READING_STEPS);
        return withSetUps(candidates.stream().map(olderReleases::withoutFlagByName).toList());
    }

    private List<Finding> withSetUps(List<Finding> found) {
        List<Finding> guarded = Guards.apply(setUps, places, found);
        return guarded.stream().map(finding -> unlessUnstorable(finding.among(guarded))).toList();
    }

    private boolean followsTuples(Member field) {
        return uses().flows() == null || uses().flows().followsInput(field, Flow.Edge.CONTROL);
    }

    private List<Finding> staticFields() {
        List<Instance> chain = List.of(bolt, heap.statics);
        List<Finding> found = new ArrayList<>();
        for (String name : List.copyOf(heap.statics.fields.keySet())) {
            boolean changing = changes(chain, name, Phase.EXECUTE) || advances(chain, name) || alters(chain, name);
            int dot = name.lastIndexOf('.');
            if (changing && !holdsOnlyTools(heap.statics, name) && !name.contains(".$")) {
                noteSite(Member.simpleName(name), chain, name, classes.declared(Member.of(name.substring(0, dot), name.substring(dot + 1), "I")));
                found.add(Finding.notCovered(Member.simpleName(name), Cause.WORKER_BOUND, "it is static, so all tasks of a worker share it"));
            }
        }
        return found;
    }

    private void noteSite(String path, List<Instance> chain, String name, Member field) {
        boolean nullChecked = heap.nullChecked.contains(last(chain).field(name));
        sites.computeIfAbsent(path, unused -> new Dependencies.Site(field, new HashSet<>(), nullChecked)).contents().addAll(contents(chain, name));
    }

    /** Lists the fields that no finding covers, and whose tools change or whose content is given to unknown code. */
    private List<Finding> doubtfulFields(String prefix, List<Instance> chain, List<Finding> listed) {
        Instance owner = last(chain);
        List<Finding> found = new ArrayList<>();
        for (ClassInfo.Field field : classes.fields(owner.type)) {
            String name = classes.key(owner.type, field.member());
            String path = prefix + name;
            if (listed.stream().anyMatch(finding -> finding.path().startsWith(path + "."))) {
                owner.targets(name).forEach(helper -> found.addAll(doubtfulFields(path + ".", append(chain, helper), listed)));
            } else if (listed.stream().noneMatch(finding -> finding.path().equals(path)) && !isViewOfSibling(chain, name)) {
                noteSite(path, chain, name, field.member());
                contents(chain, name).stream().filter(object -> !chain.contains(object)).map(this::doubt).filter(Objects::nonNull).findFirst()
                        .ifPresent(reason -> found.add(Finding.notCovered(path, Cause.UNSEEN_CHANGE, reason)));
            }
        }
        return found.stream().distinct().toList();
    }

    private String doubt(Instance object) {
        if (!object.role().isState()) {
            return tools.changes(object) ? "execute changes its " + Member.simpleName(object.type) + ", which starts from scratch after a restart" : null;
        }
        boolean mayChange = object.exposedTo != null && object.lambda == null && !escapes.isImmutable(object);
        return mayChange ? "the method " + object.exposedTo + " is not analysed, and may change it" : null;
    }

    /** Advice must not end the worker at a commit. */
    private Finding unlessUnstorable(Finding finding) {
        String type = locate(List.of(bolt), finding.path()).filter(at -> finding.isSelected())
                .flatMap(at -> storedTypes.unstorable(last(at.chain).targets(at.field.member().name()), at.chain).stream()).findFirst().orElse(null);
        if (type == null) {
            return finding;
        }
        String reason = "it holds an object that Java can neither open nor serialize (" + type + ")";
        boolean dispensable = olderReleases.haveOverlooked(finding) && finding.traits().needs().isEmpty() && !cursors.contains(finding.path());
        Finding unstorable = Finding.notCovered(finding.path(), Cause.UNSTORABLE, reason);
        return dispensable ? unstorable : unstorable.as(Verdict.REFUSED).with(finding.traits());
    }

    Uses uses() {
        if (uses == null) {
            uses = Uses.of(Flows.of(classes, bolt.type, reached));
        }
        return uses;
    }

    /** A counter that a metric's thread resets is no reason to refuse the other fields. */
    private static boolean mayBeLeftOut(Finding finding) {
        return finding.isRefused() ? finding.cause() == Cause.OTHER_THREAD : finding.isSelected();
    }

    /** Reports whether the application's code compares strings by identity, which fails for a decoded copy. */
    public boolean comparesStrings() {
        boolean withConstant = reached.keySet().stream().anyMatch(method -> method.comparesStrings && classes.isOwn(method.member.owner()));
        return withConstant || heap.comparisons.includeStrings();
    }

    /** Returns what the bolt does with the mutable values in its tuples. */
    public InputUse inputUse() {
        return InputUse.of(heap, bolt);
    }

    /** Returns the class of the user's component among those that it was serialized with, or "". */
    public static String componentClass(List<String> serialized) {
        // The executors' own fields hold only the JDK's collections.
        return serialized.stream().filter(name -> !EXECUTORS.matcher(name).matches() && !name.startsWith("java.")).findFirst().orElse("");
    }

    boolean isSpout() {
        return bolt.is("org/apache/storm/spout/ISpout");
    }

    /** Returns the fields in which a spout seems to have its only position in its input. One that talks to a server may have it there. */
    public List<String> position() {
        if (hasServer() || !classes.isOwn(bolt.type)) {
            return List.of();
        }
        Stream<String> state = changedFields().stream().filter(Finding::isSelected).map(Finding::path).filter(path -> !uses().resultCounters().contains(path));
        return Stream.concat(state, readers()).distinct().sorted().toList();
    }

    /** Returns the fields that a new worker would lack unless they are kept, and on which a result may depend. */
    List<String> results() {
        Stream<String> paths = changedFields().stream().filter(finding -> finding.cause().mayHoldResults()).map(Finding::path);
        if (!isSpout()) {
            return paths.distinct().toList();
        }
        Set<String> pacing = uses().pacing();
        Stream<String> position = paths.filter(path -> !pacing.contains(path));
        // A server delivers the pending records again, but it does not know an offset that the spout counts itself.
        return (hasServer() ? position.filter(uses()::isNumber) : Stream.concat(position, readers())).distinct().toList();
    }

    private boolean hasServer() {
        return heap.objects().stream().anyMatch(object -> object.role() == Role.CONNECTION && !LOCAL_STREAM.matcher(object.type).matches());
    }

    private Stream<String> readers() {
        return classes.fields(bolt.type).stream().map(ClassInfo.Field::member).filter(field -> READERS.stream()
                .anyMatch(reader -> classes.is(field.type(), reader))).map(Member::name);
    }

    /** The chain holds the objects from the bolt to the owner of the fields. */
    private List<Finding> changedFields(String prefix, List<Instance> chain) {
        Instance owner = last(chain);
        List<Finding> found = new ArrayList<>();
        for (ClassInfo.Field field : classes.fields(owner.type)) {
            String name = classes.key(owner.type, field.member());
            Role role = classes.role(field.member().type());
            boolean changing = changes(chain, name, Phase.EXECUTE) || changes(chain, name, Phase.THREAD);
            boolean view = !owner.isAssigned(name, Phase.EXECUTE) && refersToSibling(owner, name);
            boolean written = changing && !view;
            boolean mayChange = changing || alters(chain, name);
            boolean altered = mayChange && !isViewOfSibling(chain, name);
            boolean listed = written || altered || advances(chain, name);
            if (role == Role.COLLECTOR || role == Role.KEYED_STATE || !listed) {
                continue;
            }
            Finding stateless = withoutState(prefix + name, owner, name, field);
            places.put(prefix + name, new Guards.Place(field.member(), isStorableTool(chain, name, field), data(owner.targets(name), chain)));
            noteSite(prefix + name, chain, name, field.member());
            List<Finding> ofField = stateless == null ? wholeOrParts(prefix + name, chain, name, field) : List.of(stateless);
            if (written) {
                found.addAll(ofField);
            } else {
                ofField.forEach(finding -> olderReleases.noteOverlooked(finding.path()));
                ofField.forEach(finding -> found.add(advances(chain, name) ? asCursor(finding) : asAltered(finding)));
            }
        }
        return found;
    }

    private Finding asCursor(Finding finding) {
        cursors.add(finding.path());
        return finding.isRefused() ? finding.because(Cause.CURSOR, finding.reason()) : finding;
    }

    /** That an object is altered is often only possible, so it is no reason to refuse the bolt. */
    private static Finding asAltered(Finding finding) {
        return finding.isRefused() ? Finding.notCovered(finding.path(), Cause.UNSEEN_CHANGE, finding.reason()) : finding;
    }

    /** Returns the finding for a field that changes and yet holds no state, or else null. */
    private Finding withoutState(String path, Instance owner, String name, ClassInfo.Field field) {
        Role role = classes.role(field.member().type());
        boolean assigned = owner.isAssigned(name, Phase.EXECUTE);
        if (owner == bolt && assigned && isTemporary(name, field.member().type())) {
            return Finding.notCovered(path, Cause.TEMPORARY, "it serves as a local variable");
        }
        boolean tool = role != Role.TUPLE && !role.isState();
        boolean onlyTools = tool || holdsOnlyTools(owner, name);
        if (!onlyTools || holdsRules(owner, name, field)) {
            return null;
        } else if (assigned && !heap.nullChecked.contains(owner.field(name))) {
            return Finding.refused(path, Cause.WORKER_BOUND, "execute sets it up, and might not do so again once other fields are restored");
        }
        return Finding.notCovered(path, Cause.TOOLS, "it holds only metrics, formatters, connections or other tools, which a new worker creates again");
    }

    /** A pattern is data that tuples may bring, unless it is compiled once at its first use. */
    private boolean holdsRules(Instance owner, String name, ClassInfo.Field field) {
        List<String> types = heap.reach(owner.targets(name), null, object -> object != bolt).stream().map(object -> object.type)
                .filter(type -> !classes.role(type).isState()).distinct().toList();
        boolean lazy = field.member().type().equals(REGEX) && setUps.behind(field.member()) != null;
        return types.equals(List.of(REGEX)) && !lazy;
    }

    /** Recognizes a flag, and a tool of the JDK that Java serializes, such as a DecimalFormat. */
    private boolean isStorableTool(List<Instance> chain, String name, ClassInfo.Field field) {
        Set<Instance> objects = last(chain).targets(name);
        Stream<String> types = objects.isEmpty() ? Stream.of(field.member().type()) : objects.stream().map(object -> object.type);
        boolean simple = field.signature().matches("Z|.*Boolean;") || classes.role(field.member().type()) == Role.TOOL;
        return simple && !changes(chain, name, Phase.THREAD) && types.allMatch(storedTypes::isSerializedByJdk);
    }

    private List<Finding> wholeOrParts(String path, List<Instance> chain, String name, ClassInfo.Field field) {
        Instance owner = last(chain);
        boolean fromScala = !owner.isAssigned(name, Phase.EXECUTE) && owner.targets(name).stream().anyMatch(o -> isChosenAtRunTime(o) && isOfScala(o));
        Finding whole = judge(path, chain, field);
        if (fromScala || holdsOnlyTools(owner, name)) {
            olderReleases.noteOverlooked(path);
        }
        olderReleases.noteType(path, field);
        boolean indivisible = owner.isAssigned(name, Phase.EXECUTE) || whole.verdict() == Verdict.NOT_COVERED;
        List<Finding> parts = indivisible ? List.of() : parts(path, chain, owner.targets(name));
        partsOfHelpers.put(path, parts);
        // Which paths are stored must not depend on the fields that releases up to 0.5.0 have passed over.
        List<Finding> ofState = parts.stream().filter(part -> part.cause() != Cause.TOOLS && !olderReleases.haveOverlooked(part)).toList();
        boolean notWhole = !whole.isSelected() || ofState.stream().anyMatch(olderReleases::splitHelperFor)
                || contents(chain, name).stream().anyMatch(o -> o.isFunction() || o.role() != Role.DATA);
        return notWhole && !ofState.isEmpty() ? parts : List.of(whole);
    }

    /** Returns the changed fields of a helper object, if it certainly has one class of the application. */
    private List<Finding> parts(String path, List<Instance> chain, Set<Instance> helpers) {
        if (chain.size() == MAX_PATH || helpers.stream().map(helper -> helper.type).distinct().count() != 1
                || helpers.stream().anyMatch(helper -> !classes.isOwn(helper.type) || helper.isAssigned(Instance.ELEMENTS, Phase.EXECUTE))) {
            return List.of();
        }
        Map<String, Finding> parts = new LinkedHashMap<>();
        helpers.forEach(helper -> changedFields(path + ".", append(chain, helper)).forEach(part -> parts.merge(part.path(), part, Analysis::worse)));
        return List.copyOf(parts.values());
    }

    /** Returns how a field such as {@code service.totals} would be kept, whether or not it changes. */
    public Finding field(String path) {
        Traits needs = Traits.needing(needsOf(path));
        return locate(List.of(bolt), path).map(at -> judge(path, at.chain, at.field)).reduce(Analysis::worse).map(finding -> finding.with(needs))
                .orElse(Finding.notCovered(path, Cause.UNSEEN_CHANGE, "the byte code shows no such field"));
    }

    /** A named field must not need snapshots because judging all other fields takes too many steps. */
    private List<String> needsOf(String path) {
        try {
            if (!tooLarge) {
                changedFields();
            }
        } catch (AnalysisException e) {
            tooLarge = true;
            heap.budget.add(READING_STEPS);
        }
        return leaves.stream().filter(leaf -> leaf.overlaps(path)).flatMap(leaf -> leaf.traits().needs().stream()).toList();
    }

    /** Returns why the declared type of a field rules it out, or null. Unlike what may flow into a field, this is certain. */
    public String refusalOfType(String path) {
        return locate(List.of(bolt), path).flatMap(at -> at.field.mentionedTypes().stream())
                .filter(type -> Classes.isJdk(type) || classes.role(type) != Role.CONNECTION) // A library's class was judged by its name.
                .map(this::refusal).filter(Objects::nonNull).findFirst().orElse(null);
    }

    /** If a path names no instance field, this returns the paths that exist in place of its wrong step. It returns null if the field may exist. */
    List<String> alternativesTo(String path) {
        List<Instance> owners = List.of(bolt);
        String prefix = "";
        for (String step : path.split("\\.")) {
            if (owners.isEmpty() || owners.stream().anyMatch(owner -> owner.origin != null || !classes.isConcrete(owner.type))) {
                return null; // Only the worker sees the object's class.
            }
            List<String> names = owners.stream().flatMap(owner -> classes.fields(owner.type).stream()).map(f -> f.member().name()).distinct().toList();
            if (!names.contains(step)) {
                return names.stream().map(prefix::concat).toList();
            }
            owners = owners.stream().flatMap(owner -> owner.targets(step).stream()).distinct().toList();
            prefix += step + ".";
        }
        return null;
    }

    /** Returns the fields that a path may name. If it leads into a library's object, the application's field that holds that object stands for it. */
    List<Member> declarationsOf(String path) {
        List<Member> own = locate(List.of(bolt), path).map(at -> at.field.member()).filter(field -> classes.isOwn(field.owner())).distinct().toList();
        return own.isEmpty() && path.contains(".") ? declarationsOf(path.substring(0, path.lastIndexOf('.'))) : own;
    }

    /** Returns the field of one of the {@link #changedFields()}, which may be static. */
    Member declarationOfChanged(String path) {
        return sites.get(path).field();
    }

    /** Returns the component's readers and iterators. */
    List<Member> cursorFields() {
        return classes.fields(bolt.type).stream().map(ClassInfo.Field::member)
                .filter(field -> classes.is(field.type(), "java/util/Iterator") || readers().anyMatch(field.name()::equals)).toList();
    }

    private record Location(List<Instance> chain, ClassInfo.Field field) {}

    private Stream<Location> locate(List<Instance> chain, String path) {
        String[] steps = path.split("\\.", 2);
        if (steps.length == 2) {
            return last(chain).targets(steps[0]).stream().flatMap(next -> locate(append(chain, next), steps[1]));
        }
        return classes.fields(last(chain).type).stream().filter(f -> f.member().name().equals(path)).limit(1).map(f -> new Location(chain, f));
    }

    private Finding judge(String path, List<Instance> chain, ClassInfo.Field field) {
        Node node = last(chain).field(classes.key(last(chain).type, field.member()));
        Finding finding = judgeContent(path, chain, field);
        Set<Instance> data = data(node.objects, chain);
        if (finding.isSelected()) {
            String onRestore = finding.storage().isByKey() ? "" : storedTypes.remarkOnRestore(data);
            finding = finding.withRemark(storedTypes.remarkOnViews(data) + onRestore + storedTypes.remarkOnCommit(data));
        }
        finding = new ComparedTypes(heap, reached.keySet()).addTo(finding, field, data);
        return finding.with(escapes.constants.of(path, chain, node));
    }

    private Finding judgeContent(String path, List<Instance> chain, ClassInfo.Field field) {
        Instance owner = last(chain);
        String name = classes.key(owner.type, field.member());
        Set<Instance> objects = owner.targets(name);
        Set<String> types = new LinkedHashSet<>(field.mentionedTypes());
        for (Instance object : contents(chain, name)) {
            types.add(object.type);
            if (object.role() == Role.DATA) {
                classes.fields(object.type).forEach(inner -> types.addAll(inner.mentionedTypes()));
            }
        }
        String refused = types.stream().filter(type -> refusal(type) != null).min(Comparator.comparing(classes::role)).orElse(null);
        if (refused != null) {
            // A library's client or cache is built again by prepare, and no ack depends on it.
            boolean service = classes.role(refused) != Role.TUPLE && !owner.isAssigned(name, Phase.EXECUTE)
                    && objects.stream().noneMatch(o -> classes.isOwn(o.type) || Containers.isContainer(o.type, classes));
            boolean connects = types.stream().anyMatch(type -> classes.role(type) == Role.CONNECTION);
            return service ? Finding.notCovered(path, connects ? Cause.CLIENT : Cause.WORKER_BOUND, refusal(refused))
                    : Finding.refused(path, Cause.WORKER_BOUND, refusal(refused));
        } else if (changes(chain, name, Phase.THREAD)) {
            Finding concurrent = Finding.notCovered(path, Cause.OTHER_THREAD, "another thread changes it");
            return changes(chain, name, Phase.EXECUTE) ? concurrent.as(Verdict.REFUSED) : concurrent;
        }
        Finding excluded = exclusion(path, chain, name, field);
        if (excluded != null) {
            return excluded;
        }
        String obstacle = escapes.obstacle(owner, name, field.member().type());
        if (obstacle == null && chain.size() > 1 && owner.is("java/lang/Record")) {
            obstacle = "it is a component of a record";
        }
        for (int i = 0; obstacle == null && i < chain.size() - 1; i++) {
            obstacle = chain.get(i).isAssigned(path.split("\\.")[i], Phase.EXECUTE) ? "execute replaces the object that holds it" : null;
        }
        return obstacle == null ? new MapStorage(escapes, owner, name, field).judge(path) : Finding.snapshot(path, obstacle);
    }

    /** Returns the finding for a field whose restore might do harm or have no effect, or else null. */
    private Finding exclusion(String path, List<Instance> chain, String name, ClassInfo.Field field) {
        Instance owner = last(chain);
        Set<Instance> objects = owner.targets(name);
        if (!name.equals(field.member().name())) {
            return Finding.notCovered(path, Cause.WORKER_BOUND, "a field of a subclass hides it");
        } else if (changes(chain, name, Phase.INIT_STATE)) {
            return Finding.notCovered(path, Cause.KEYED_STATE, "initState sets it, so it follows the bolt's KeyValueState");
        } else if (objects.stream().anyMatch(o -> shared.contains(o) && data(List.of(o), chain).stream().anyMatch(part -> part.isChanged(Phase.EXECUTE)))) {
            return Finding.notCovered(path, Cause.WORKER_BOUND, "a static field holds the same object, so all tasks of a worker share it");
        } else if (objects.stream().anyMatch(o -> o.isFunction() || o.is("java/lang/ThreadLocal"))) {
            return Finding.notCovered(path, Cause.WORKER_BOUND, "it is a lambda or a ThreadLocal, whose content cannot be stored");
        } else if (objects.stream().anyMatch(o -> o.type.equals(Instance.NANO_TIME))) {
            return Finding.notCovered(path, Cause.CLOCK, Uses.CLOCK);
        } else if (field.signature().matches("Z|L[\\w/]*Boolean;") && heap.executeStartsThread) {
            return Finding.notCovered(path, Cause.WORKER_BOUND, "it may record that execute has started a thread, which a new worker must start again");
        } else if (objects.stream().anyMatch(o -> o.type.equals("java/util/WeakHashMap"))) {
            return Finding.notCovered(path, Cause.WORKER_BOUND, "it is a WeakHashMap, which may lose its entries at any time");
        } else if (!owner.isAssigned(name, Phase.EXECUTE)
                && objects.stream().anyMatch(o -> isChosenAtRunTime(o) && !isOfScala(o))) {
            return Finding.notCovered(path, Cause.WORKER_BOUND, "its class is chosen at run time");
        }
        return null;
    }

    private boolean isChosenAtRunTime(Instance object) {
        return object.origin != null && !classes.isConcrete(object.type) && !Containers.isContainer(object.type, classes);
    }

    /** Java serializes Scala's collections, whatever class their factory has chosen. */
    private static boolean isOfScala(Instance object) {
        return object.type.startsWith("scala/collection/");
    }

    private String refusal(String type) {
        String what = classes.role(type).refusal;
        return what == null ? null : "it holds " + what + " (" + type.replace('/', '.') + ")";
    }

    private boolean changes(List<Instance> chain, String name, Phase phase) {
        return last(chain).isAssigned(name, phase) || data(last(chain).targets(name), chain).stream().anyMatch(object -> object.isWritten(phase));
    }

    private boolean alters(List<Instance> chain, String name) {
        return data(last(chain).targets(name), chain).stream().anyMatch(object -> object.isAssigned(Instance.ALTERED, Phase.EXECUTE));
    }

    private boolean advances(List<Instance> chain, String name) {
        return data(last(chain).targets(name), chain).stream().anyMatch(object -> object.advanced);
    }

    /** Returns the data that some objects reach, without going back through their owners. */
    private Set<Instance> data(Collection<Instance> roots, List<Instance> owners) {
        return heap.reach(roots, null, object -> !owners.contains(object) && object.role().isState());
    }

    /**
     * Returns the data of a field, and the other objects that the field or its data refers to directly. A reference that is only assumed does not
     * count, because it must neither refuse a field nor change the path under which a helper is stored.
     */
    private Set<Instance> contents(List<Instance> chain, String name) {
        Set<Instance> all = new LinkedHashSet<>(last(chain).targets(name));
        heap.reachThrough(last(chain).targets(name), Instance::knownFields, object -> object != bolt && object.role().isState())
                .forEach(object -> object.knownFields().forEach(field -> all.addAll(field.objects)));
        all.remove(bolt);
        return all;
    }

    /** Recognizes a tool or a connection, and a collection of tools, such as metrics by their names. */
    private boolean holdsOnlyTools(Instance owner, String name) {
        Set<Instance> objects = owner.targets(name);
        return !objects.isEmpty() && objects.stream().filter(object -> object.role().isState() || object.role() == Role.TUPLE)
                .allMatch(object -> heap.reach(object.targets(Instance.ELEMENTS), null, part -> Classes.isJdk(part.type) || part.role() == Role.TOOL)
                        .stream().anyMatch(part -> part.role() == Role.TOOL));
    }

    /** A field that serves as a local variable is no state, unless its thread or its library's client goes on working. */
    private boolean isTemporary(String name, String type) {
        Role role = classes.role(type);
        return heap.temporary.getOrDefault(bolt.field(name), false) && role != Role.THREAD && (role != Role.CONNECTION || Classes.isJdk(type));
    }

    /** A view or a lambda shows the restored content of the field that it refers to, because snapshots are restored in place. */
    private boolean isViewOfSibling(List<Instance> chain, String name) {
        Instance owner = last(chain);
        if (owner.isAssigned(name, Phase.EXECUTE) || !refersToSibling(owner, name)) {
            return false;
        }
        List<Instance> siblings = owner.fields.keySet().stream().filter(other -> !refersToSibling(owner, other))
                .flatMap(other -> owner.targets(other).stream()).toList();
        Set<Instance> own = data(owner.targets(name), chain);
        own.removeAll(data(siblings, chain));
        return own.stream().noneMatch(Analysis::hasStateOfItsOwn);
    }

    /** A buffer has a position besides the array that it wraps. */
    private static boolean hasStateOfItsOwn(Instance object) {
        boolean onlyShows = !object.targets(Instance.BASE).isEmpty() && !object.type.startsWith("java/nio/");
        return !onlyShows && object.isChanged(Phase.EXECUTE);
    }

    private boolean refersToSibling(Instance owner, String name) {
        return !owner.targets(name).isEmpty() && owner.targets(name).stream().allMatch(view -> {
            Stream<Instance> bases = view.lambda == null ? view.targets(Instance.BASE).stream()
                    : view.fields.values().stream().flatMap(captured -> captured.objects.stream());
            return bases.anyMatch(base -> owner.fields.keySet().stream().anyMatch(other -> !other.equals(name) && owner.targets(other).contains(base)));
        });
    }

    /** Returns the finding for a field that several helpers have. */
    private static Finding worse(Finding a, Finding b) {
        boolean shared = a.form() == Storage.Form.SHARED_MAP || b.form() == Storage.Form.SHARED_MAP;
        boolean alike = a.storage().equals(b.storage()) && a.reason().equals(b.reason());
        if (shared && a.storage().isByKey() && b.storage().isByKey() && !alike) {
            return Finding.snapshot(a.path(), "it may be one of several maps, whose values are shared");
        }
        boolean milder = Comparator.comparing(Finding::verdict).thenComparing(Finding::form).compare(a, b) < 0;
        return milder ? b.with(a.traits()) : a.with(b.traits());
    }

    private static Instance last(List<Instance> chain) {
        return chain.get(chain.size() - 1);
    }

    private static List<Instance> append(List<Instance> chain, Instance next) {
        return Stream.concat(chain.stream(), Stream.of(next)).toList();
    }
}
