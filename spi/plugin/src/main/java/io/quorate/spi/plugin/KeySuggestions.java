package io.quorate.spi.plugin;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/**
 * Suggests a known key for a misspelled one. The server has the same algorithm for its flags; it is
 * repeated here so that the SPIs have no dependencies.
 */
final class KeySuggestions {
    private KeySuggestions() {}

    /**
     * Returns the candidate with the smallest edit distance to the key, or the first such candidate
     * in a tie. Allows one edit for every four characters of the key, and at least one.
     */
    static Optional<String> closest(String key, Collection<String> candidates) {
        int maxEdits = Math.max(1, key.length() / 4);
        return candidates.stream()
                .filter(candidate -> distance(key, candidate) <= maxEdits)
                .min(Comparator.comparingInt(candidate -> distance(key, candidate)));
    }

    /** Computes the optimal string alignment distance (restricted Damerau-Levenshtein). */
    private static int distance(String left, String right) {
        int[][] distances = new int[left.length() + 1][right.length() + 1];
        for (int i = 0; i <= left.length(); i++) distances[i][0] = i;
        for (int j = 0; j <= right.length(); j++) distances[0][j] = j;
        for (int i = 1; i <= left.length(); i++) {
            for (int j = 1; j <= right.length(); j++) {
                boolean same = left.charAt(i - 1) == right.charAt(j - 1);
                int insertOrDeleteCost = Math.min(distances[i - 1][j], distances[i][j - 1]) + 1;
                distances[i][j] =
                        Math.min(insertOrDeleteCost, distances[i - 1][j - 1] + (same ? 0 : 1));
                boolean transposed =
                        i > 1
                                && j > 1
                                && left.charAt(i - 1) == right.charAt(j - 2)
                                && left.charAt(i - 2) == right.charAt(j - 1);
                if (transposed) {
                    distances[i][j] = Math.min(distances[i][j], distances[i - 2][j - 2] + 1);
                }
            }
        }
        return distances[left.length()][right.length()];
    }
}
