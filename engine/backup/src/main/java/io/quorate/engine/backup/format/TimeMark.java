package io.quorate.engine.backup.format;

import java.time.Instant;

/**
 * States that a member had applied all entries up to an index at a certain time. Marks of different
 * members are subject to clock skew.
 *
 * @param time stored with microsecond precision
 */
public record TimeMark(long index, Instant time) {}
