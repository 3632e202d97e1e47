package io.quorate.spi.plugin;

import java.util.Collection;
import java.util.Optional;

/** Finds "did you mean" suggestions for a misspelled name. Thread-safe. */
public final class ClosestMatch {
    private ClosestMatch() {}

    /**
     * Returns the candidate with the smallest edit distance, if that is at most one edit for every
     * four characters of the name, or one edit. Ties go to the first candidate.
     */
    public static Optional<String> find(String name, Collection<String> candidates) {
        String bestCandidate = null;
        int bestDistance = Math.max(1, name.length() / 4) + 1;
        for (String candidate : candidates) {
            if (Math.abs(name.length() - candidate.length()) >= bestDistance) continue;
            int distance = editDistance(name, candidate);
            if (distance < bestDistance) {
                bestDistance = distance;
                bestCandidate = candidate;
            }
        }
        return Optional.ofNullable(bestCandidate);
    }

    /**
     * Returns the optimal string alignment distance: the number of insertions, deletions,
     * substitutions and transpositions. Takes time and memory in proportion to the product of the
     * lengths.
     */
    public static int editDistance(String source, String target) {
        int[][] distances = new int[source.length() + 1][target.length() + 1];
        for (int i = 0; i <= source.length(); i++) distances[i][0] = i;
        for (int j = 0; j <= target.length(); j++) distances[0][j] = j;
        for (int i = 1; i <= source.length(); i++) {
            for (int j = 1; j <= target.length(); j++) {
                boolean charsMatch = source.charAt(i - 1) == target.charAt(j - 1);
                int insertOrDelete = Math.min(distances[i - 1][j], distances[i][j - 1]) + 1;
                distances[i][j] =
                        Math.min(insertOrDelete, distances[i - 1][j - 1] + (charsMatch ? 0 : 1));
                boolean transposed =
                        i > 1
                                && j > 1
                                && source.charAt(i - 1) == target.charAt(j - 2)
                                && source.charAt(i - 2) == target.charAt(j - 1);
                if (transposed) {
                    distances[i][j] = Math.min(distances[i][j], distances[i - 2][j - 2] + 1);
                }
            }
        }
        return distances[source.length()][target.length()];
    }
}
