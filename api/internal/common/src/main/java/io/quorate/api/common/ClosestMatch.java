package io.quorate.api.common;

import java.util.Collection;
import java.util.Optional;

/** Finds "did you mean" suggestions for a misspelled name. */
public final class ClosestMatch {
    private ClosestMatch() {}

    /**
     * Returns the candidate with the smallest edit distance, if that distance is small enough to be
     * a typo. Ties go to the first candidate.
     */
    public static Optional<String> find(String name, Collection<String> candidates) {
        String best = null;
        int bestDistance = Math.max(1, name.length() / 4) + 1;
        for (String candidate : candidates) {
            int distance = editDistance(name, candidate);
            if (distance < bestDistance) {
                bestDistance = distance;
                best = candidate;
            }
        }
        return Optional.ofNullable(best);
    }

    /**
     * Returns the optimal string alignment distance: the number of insertions, deletions,
     * substitutions and transpositions.
     */
    private static int editDistance(String source, String target) {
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
