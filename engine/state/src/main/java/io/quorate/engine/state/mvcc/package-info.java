/**
 * Multi-version reads, compaction and hashing. A {@link ReadTxn} reads one {@link IndexSnapshot} of
 * the key index, and gets values from the record cache or the state store. {@link Compactor}
 * removes old revisions in bounded steps, and {@link IndexLoader} indexes stored records at
 * startup. Reads take no locks; they retry if a compaction or a snapshot install invalidates them.
 */
package io.quorate.engine.state.mvcc;
