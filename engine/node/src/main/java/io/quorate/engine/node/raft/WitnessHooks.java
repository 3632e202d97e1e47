package io.quorate.engine.node.raft;

import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.Message;

/**
 * The calls from the {@link RaftLoop} to the witness protocol (ADR 48) and its timelines (ADR 50).
 * They are made on the Raft thread, must not block, and do nothing by default.
 */
public interface WitnessHooks {
    /** The hooks of a member that has neither a witness nor a stored timeline. */
    WitnessHooks NONE = new WitnessHooks() {};

    /** Records a message from any member, before Raft gets it. */
    default void onMessage(Message message) {}

    /**
     * Acts on the peer's timeline, and on changes of the voters. Precedes each of the calls below,
     * and unlike them is also made while the member waits to take part in Raft.
     */
    default void updateTimeline(RawNode raft) {}

    /** Handles a report that the process of a member has exited, without waiting for a timeout. */
    default void onMemberDown(RawNode raft, long downMemberId) {}

    /** Advances the clock, and takes the next step. */
    default void tick(RawNode raft) {}

    /** Takes the next step, after a {@link RaftEvent.Signal#WITNESS_UPDATE}. */
    default void update(RawNode raft) {}
}
