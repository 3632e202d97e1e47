/**
 * Checkpoints of the key index, from which a member starts without reading all records (ADR 44).
 * {@link io.quorate.engine.state.checkpoint.IndexCheckpointer} writes and loads them.
 */
package io.quorate.engine.state.checkpoint;
