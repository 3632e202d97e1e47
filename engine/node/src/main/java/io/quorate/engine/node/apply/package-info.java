/**
 * Applies committed entries to the state machine. {@link ApplyLoop} runs on the apply thread, which
 * is the only writer of the state machine; {@link Checkpointer} decides when the state store is
 * flushed. {@link LogReplayer} applies a log offline.
 *
 * <p>Only locally durable entries are applied, and a proposal completes only after its effect is
 * visible to reads.
 */
package io.quorate.engine.node.apply;
