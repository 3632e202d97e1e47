/**
 * The storage SPI. A member's persistent data has two parts: the {@link
 * io.quorate.spi.storage.RaftLog}, which holds the replicated commands in their agreed order, and
 * the {@link io.quorate.spi.storage.StateStore}, which holds the result of applying them. A plugin
 * implements one or both and registers a {@link io.quorate.spi.storage.StorageProvider}.
 *
 * <p>The two parts may come from different plugins and are never written in one transaction. Five
 * invariants keep them consistent. Backends guarantee the first two, and the engine the others:
 *
 * <ul>
 *   <li><b>I1</b> (log): an append whose future has completed survives a crash.
 *   <li><b>I2</b> (state store): the state at position <i>i</i> is the result of applying all
 *       entries up to <i>i</i>. A batch and its position are committed atomically.
 *   <li><b>I3</b> (engine): only locally durable entries are applied, so the state is never ahead
 *       of the log, except as described in I5.
 *   <li><b>I4</b> (engine): the log is compacted only up to the durable position of the state, so
 *       commits that a crash loses can be replayed.
 *   <li><b>I5</b> (engine): an installed snapshot is durable before the log is reset to its
 *       position. A crash between the two steps leaves the state ahead of the log, and recovery
 *       repeats the reset.
 * </ul>
 *
 * <p>A {@link io.quorate.spi.storage.StorageDecoratorProvider} wraps both parts of any backend.
 *
 * <p>In this package, <i>durable</i> means synced to stable storage with fsync or fdatasync, and
 * sizes are in bytes.
 */
package io.quorate.spi.storage;
