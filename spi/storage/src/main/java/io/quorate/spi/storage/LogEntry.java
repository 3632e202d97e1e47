package io.quorate.spi.storage;

/**
 * A Raft log entry. The storage layer does not interpret its type or payload.
 *
 * @param index the position in the log, starting at 1
 * @param term the term of the leader that created the entry
 * @param type an opaque entry type, from 0 to 255
 * @param data the payload; the log owns the array once the entry is appended, and it must never be
 *     modified
 */
public record LogEntry(long index, long term, int type, byte[] data) {}
