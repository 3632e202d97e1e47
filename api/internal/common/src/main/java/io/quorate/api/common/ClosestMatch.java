package io.quorate.api.common;

import java.util.Collection;
import java.util.Optional;

/** Finds what was probably meant by a name that does not exist. */
public final class ClosestMatch {
    private ClosestMatch() {}

    /**
     * The candidate that is the fewest edits away, when that is few enough for a slip of the
     * fingers; the first of several.
     */
    public static Optional<String> find(String name, Collection<String> candidates) {
        String best = null;
        int bestDistance = Math.max(1, name.length() / 4) + 1;
        for (String candidate : candidates) {
            int distance = distance(name, candidate);
            if (distance < bestDistance) {
                bestDistance = distance;
                best = candidate;
            }
        }
        return Optional.ofNullable(best);
    }

    /** Inserted, deleted, replaced and swapped characters (optimal string alignment). */
    private static int distance(String source, String target) {
        int[][] edits = new int[source.length() + 1][target.length() + 1];
        for (int i = 0; i <= source.length(); i++) edits[i][0] = i;
        for (int j = 0; j <= target.length(); j++) edits[0][j] = j;
        for (int i = 1; i <= source.length(); i++) {
            for (int j = 1; j <= target.length(); j++) {
                boolean same = source.charAt(i - 1) == target.charAt(j - 1);
                int insertOrDelete = Math.min(edits[i - 1][j], edits[i][j - 1]) + 1;
                edits[i][j] = Math.min(insertOrDelete, edits[i - 1][j - 1] + (same ? 0 : 1));
                boolean transposed =
                        i > 1
                                && j > 1
                                && source.charAt(i - 1) == target.charAt(j - 2)
                                && source.charAt(i - 2) == target.charAt(j - 1);
                if (transposed) edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
            }
        }
        return edits[source.length()][target.length()];
    }
}
