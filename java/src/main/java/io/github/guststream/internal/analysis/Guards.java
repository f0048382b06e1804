// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Finding.How;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lets restored fields survive the bolt's own lazy set-up. If the set-up only gives fields values that can be stored, those fields and the guard are
 * kept too, so that it does not run again. Otherwise the bolt is not advised.
 */
final class Guards {
    /**
     * A field that {@code execute} changes.
     *
     * @param storable whether it may be kept for the sake of other fields, although it is no state
     * @param data the objects that it leads to
     */
    record Place(Member field, boolean storable, Set<Instance> data) {}

    private final SetUps setUps;
    private final Map<String, Place> places;
    private final List<Finding> found;

    private Guards(SetUps setUps, Map<String, Place> places, List<Finding> found) {
        this.setUps = setUps;
        this.places = places;
        this.found = new ArrayList<>(found);
    }

    /** Returns the findings as the set-ups change them. The places are given by their paths. */
    static List<Finding> apply(SetUps setUps, Map<String, Place> places, List<Finding> found) {
        Guards guards = new Guards(setUps, places, found);
        List<Finding> placed = found.stream().filter(finding -> places.containsKey(finding.path())).toList();
        placed.stream().filter(finding -> !finding.canBeKept() && !finding.reason().equals(Analysis.TEMPORARY))
                .forEach(finding -> guards.examine(finding.path()));
        placed.stream().filter(Finding::canBeKept).forEach(guards::examineKept);
        placed.stream().filter(Finding::canBeKept).forEach(guards::examineSkipped);
        placed.stream().filter(finding -> finding.reason().equals(Analysis.TOOLS)).forEach(guards::examineTools);
        return guards.found;
    }

    private void examine(String guard) {
        SetUps.SetUp setUp = setUps.behind(places.get(guard).field);
        if (setUp == null) {
            return;
        }
        List<String> paths = places.keySet().stream().filter(path -> path.equals(guard) || changes(setUp, path)).toList();
        Map<Boolean, List<Finding>> byKept = found.stream().filter(finding -> !finding.reason().equals(Analysis.TEMPORARY))
                .filter(finding -> paths.stream().anyMatch(path -> covers(finding, path)))
                .collect(Collectors.partitioningBy(Finding::canBeKept));
        List<Finding> erased = byKept.get(true);
        if (erased.isEmpty()) {
            return;
        }
        String what = "the set-up of the field " + erased.get(0).path();
        String obstacle = obstacle(setUp, byKept.get(false));
        erased.forEach(finding -> replace(finding.with(new Traits(Set.of(), List.of(), List.of(), List.of(), List.of(guard)))));
        if (obstacle == null) {
            byKept.get(false).forEach(finding -> replace(new Finding(finding.path(), How.SNAPSHOT, what + " would run again without it")
                    .with(Traits.of(Traits.Flag.NEWLY_SELECTED))));
        } else if (found.stream().noneMatch(Guards::isRefusedByAllReleases)) {
            replace(new Finding(guard, How.REFUSED, "it guards " + what + ", which would overwrite what is restored, and must run because " + obstacle)
                    .with(Traits.of(Traits.Flag.UNADVISED)));
        }
    }

    /** A helper whose own fields are listed changes only with one of them. */
    private boolean changes(SetUps.SetUp setUp, String path) {
        Place place = places.get(path);
        boolean hasParts = places.keySet().stream().anyMatch(other -> other.startsWith(path + "."));
        boolean changesData = !hasParts && !Collections.disjoint(setUp.changed, place.data);
        return setUp.fields.contains(place.field) || changesData;
    }

    /** A restored guard skips its set-up, so it is kept only if all that the set-up does is restored too, or need not be done again. */
    private void examineSkipped(Finding guard) {
        Member field = places.get(guard.path()).field;
        boolean testsWhetherSet = SetUps.isFlag(field) || !Member.isPrimitive(field.type());
        SetUps.SetUp setUp = testsWhetherSet ? setUps.behind(field) : null;
        if (setUp == null || !setUp.fields.contains(field)) {
            return;
        }
        boolean repeatable = SetUps.isFlag(field) && !changesKeptFields(setUp, guard);
        String loss = loss(setUp, field, repeatable);
        if (loss == null || found.stream().anyMatch(finding -> finding.how() == How.REFUSED)) {
            return;
        }
        String reason = "it guards a set-up that a new worker must repeat because " + loss;
        if (repeatable) {
            replace(new Finding(guard.path(), How.LEFT_OUT, reason).with(guard.traits()));
        } else {
            replace(new Finding(guard.path(), How.REFUSED, reason + ", and that would overwrite what is restored").with(Traits.of(Traits.Flag.UNADVISED)));
        }
    }

    private boolean changesKeptFields(SetUps.SetUp setUp, Finding guard) {
        return found.stream().filter(other -> other.canBeKept() && !other.path().equals(guard.path()))
                .anyMatch(other -> places.keySet().stream().anyMatch(path -> covers(other, path) && changes(setUp, path)));
    }

    /**
     * Returns what a set-up does that no restore brings back, or null. Code that runs again and again loses only what it prepares.
     * A field that is not kept has a finding of its own, so it counts only if the set-up can be repeated without harm.
     */
    private String loss(SetUps.SetUp setUp, Member guard, boolean repeatable) {
        if (setUp.preparation != null) {
            return "it uses " + setUp.preparation;
        } else if (!setUps.isSetOnce(guard)) {
            return null;
        } else if (setUp.staticField != null) {
            return "it assigns " + setUp.staticField;
        } else if (!repeatable) {
            return null;
        }
        return found.stream().filter(Guards::isLost).map(Finding::path).filter(path -> places.containsKey(path) && changes(setUp, path))
                .findFirst().map(path -> "the field " + path + " is not kept").orElse(null);
    }

    private static boolean isLost(Finding finding) {
        if (finding.how() == How.NOT_COVERED) {
            return !finding.reason().equals(Analysis.TEMPORARY);
        }
        return finding.reason().equals(Uses.CLOCK);
    }

    /** A guard that is state anyway is restored, so the objects that only its set-up creates would be missing unless they are kept too. */
    private void examineKept(Finding guard) {
        Member field = places.get(guard.path()).field;
        boolean testsWhetherSet = field.type().equals("Z") || !Member.isPrimitive(field.type());
        List<Finding> unkept = found.stream().filter(this::isNullAfterRestore).toList();
        SetUps.SetUp setUp = testsWhetherSet && !unkept.isEmpty() ? setUps.behind(field) : null;
        if (setUp == null || !setUp.assigned.contains(field)) {
            return;
        }
        for (Finding finding : unkept) {
            Member member = places.get(finding.path()).field;
            if (setUp.assigned.contains(member) && setUps.behind(member) == null) {
                replace(keptOrRefused(finding, guard.path()));
            }
        }
    }

    /** A map that gets a tool only for a key that a kept field lacks would have none for the restored keys. */
    private void examineTools(Finding tools) {
        Set<Instance> asked = places.get(tools.path()).data.stream().filter(object -> object.isAssigned(Instance.ELEMENTS, Phase.EXECUTE))
                .flatMap(map -> setUps.askedBeforeFilling(map).stream()).collect(Collectors.toSet());
        found.stream().filter(Finding::canBeKept).map(Finding::path)
                .filter(path -> places.containsKey(path) && !Collections.disjoint(asked, places.get(path).data)).findFirst()
                .ifPresent(guard -> replace(keptOrRefused(tools, guard)));
    }

    private boolean isNullAfterRestore(Finding finding) {
        boolean unkept = finding.how() == How.NOT_COVERED || finding.isLeftOut();
        Place place = places.get(finding.path());
        return unkept && place != null && !Member.isPrimitive(place.field.type()) && !finding.reason().equals(Analysis.TEMPORARY);
    }

    /** A statistic can be stored, and any other field that is not kept cannot. */
    private static Finding keptOrRefused(Finding finding, String guard) {
        String reason = "execute sets it up together with the field " + guard + ", and would not do so again once that is restored";
        if (!finding.isLeftOut()) {
            return new Finding(finding.path(), How.REFUSED, reason).with(Traits.of(Traits.Flag.UNADVISED));
        }
        return new Finding(finding.path(), How.SNAPSHOT, reason).with(finding.traits())
                .with(new Traits(Set.of(Traits.Flag.NEWLY_SELECTED), List.of(), List.of(), List.of(), List.of(guard)));
    }

    private static boolean isRefusedByAllReleases(Finding finding) {
        return finding.how() == How.REFUSED && !finding.has(Traits.Flag.UNADVISED);
    }

    private static boolean covers(Finding finding, String path) {
        return (path + ".").startsWith(finding.path() + ".");
    }

    private String obstacle(SetUps.SetUp setUp, List<Finding> unkept) {
        if (setUp.effect != null) {
            return "it uses " + setUp.effect;
        } else if (setUp.preparation != null) {
            return "it uses " + setUp.preparation;
        }
        return unkept.stream().filter(finding -> !finding.isLeftOut() && !places.get(finding.path()).storable).findFirst()
                .map(finding -> "the field " + finding.path() + " cannot be stored").orElse(null);
    }

    private void replace(Finding next) {
        found.replaceAll(finding -> finding.path().equals(next.path()) ? next : finding);
    }
}
