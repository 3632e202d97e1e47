package io.quorate.engine.raft.protocol;

import java.util.Arrays;
import java.util.List;

/**
 * The configuration at some log index. Each list is sorted by unsigned ID, so that equal
 * configurations are equal records.
 *
 * @param voters the voters; in a joint configuration, the incoming voters
 * @param learners the members that replicate the log but do not vote
 * @param votersOutgoing the outgoing voters; empty outside a joint configuration
 * @param learnersNext the outgoing voters that become learners when the joint configuration is left
 * @param autoLeave whether the leader leaves the joint configuration automatically
 */
public record ConfState(
        List<Long> voters,
        List<Long> learners,
        List<Long> votersOutgoing,
        List<Long> learnersNext,
        boolean autoLeave) {
    public static final ConfState EMPTY =
            new ConfState(List.of(), List.of(), List.of(), List.of(), false);

    public ConfState {
        voters = sortUnsigned(voters);
        learners = sortUnsigned(learners);
        votersOutgoing = sortUnsigned(votersOutgoing);
        learnersNext = sortUnsigned(learnersNext);
    }

    public static ConfState ofVoters(List<Long> voters) {
        return new ConfState(voters, List.of(), List.of(), List.of(), false);
    }

    /** Returns whether a member is an incoming voter, an outgoing voter or a learner. */
    public boolean contains(long id) {
        return voters.contains(id) || learners.contains(id) || votersOutgoing.contains(id);
    }

    private static List<Long> sortUnsigned(List<Long> ids) {
        Long[] sorted = ids.toArray(new Long[0]);
        Arrays.sort(sorted, Long::compareUnsigned);
        return List.of(sorted);
    }
}
