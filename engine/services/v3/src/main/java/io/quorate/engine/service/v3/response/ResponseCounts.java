package io.quorate.engine.service.v3.response;

import java.util.List;

/**
 * What the log reports about the response to a slow request.
 *
 * @param operations etcd's "request count": 1 for a put, or the size of the executed branch
 * @param keys etcd's "response count": the keys in a range regardless of its limit, or those
 *     deleted
 * @param rangeSizes the number of key-values returned for each range
 */
public record ResponseCounts(int operations, long keys, List<Integer> rangeSizes) {
    /** The counts of a call that has failed, or is not a key-value request. */
    public static final ResponseCounts NONE = new ResponseCounts(-1, -1, List.of());
}
