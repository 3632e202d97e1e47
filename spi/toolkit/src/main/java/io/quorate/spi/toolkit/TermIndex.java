package io.quorate.spi.toolkit;

import java.util.Arrays;

/**
 * The terms of a log's entries, run-length encoded. There are few runs, because terms never
 * decrease. Immutable.
 *
 * @param startIndexes the index of the first entry of each run, in ascending order
 * @param terms the term of each run
 */
record TermIndex(long[] startIndexes, long[] terms) {
    static final TermIndex EMPTY = new TermIndex(new long[0], new long[0]);

    /** Returns the term of an entry, which must be covered by a run. */
    long termAt(long index) {
        int searchResult = Arrays.binarySearch(startIndexes, index);
        return terms[searchResult >= 0 ? searchResult : -searchResult - 2];
    }

    /** Returns a copy in which all entries from {@code index} onward have the given term. */
    TermIndex withTermFrom(long index, long term) {
        int retainedRuns = Arrays.binarySearch(startIndexes, index);
        if (retainedRuns < 0) retainedRuns = -retainedRuns - 1;
        if (retainedRuns > 0 && terms[retainedRuns - 1] == term) {
            return retainedRuns == startIndexes.length
                    ? this
                    : new TermIndex(
                            Arrays.copyOf(startIndexes, retainedRuns),
                            Arrays.copyOf(terms, retainedRuns));
        }
        long[] newStartIndexes = Arrays.copyOf(startIndexes, retainedRuns + 1);
        long[] newTerms = Arrays.copyOf(terms, retainedRuns + 1);
        newStartIndexes[retainedRuns] = index;
        newTerms[retainedRuns] = term;
        return new TermIndex(newStartIndexes, newTerms);
    }

    /** Returns a copy without the runs that end before {@code index}. */
    TermIndex truncatePrefix(long index) {
        int searchResult = Arrays.binarySearch(startIndexes, index);
        int firstRun = searchResult >= 0 ? searchResult : Math.max(0, -searchResult - 2);
        if (firstRun == 0) return this;
        return new TermIndex(
                Arrays.copyOfRange(startIndexes, firstRun, startIndexes.length),
                Arrays.copyOfRange(terms, firstRun, terms.length));
    }
}
