package io.quorate.engine.state.model;

import java.util.List;

/**
 * The result of a {@link RangeQuery}.
 *
 * @param revision the store revision at the time of the read
 * @param kvs the matching key-values
 * @param more whether the limit truncated the result
 * @param count the number of keys in the range, ignoring the limit and the revision filters
 */
public record RangeResult(long revision, List<KeyValue> kvs, boolean more, long count) {}
