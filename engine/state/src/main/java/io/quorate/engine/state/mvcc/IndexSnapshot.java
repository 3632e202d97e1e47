package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.KeyIndex;
import io.quorate.spi.storage.LogPosition;

/**
 * All that a read needs to be consistent, swapped as one reference after each command (KV-23).
 *
 * @param root the key index, frozen
 * @param revision current revision
 * @param compactRevision reads below it are refused; -1 before the first compaction
 * @param applied position of the last command in it
 */
public record IndexSnapshot(
        KeyIndex.Node root, long revision, long compactRevision, LogPosition applied) {}
