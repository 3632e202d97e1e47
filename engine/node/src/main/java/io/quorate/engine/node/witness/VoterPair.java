package io.quorate.engine.node.witness;

import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongFunction;

/**
 * A configuration of two voters, as one of them sees it.
 *
 * @param peerId the ID of the other voter
 * @param recordName the name of the configuration's record. It consists of the IDs of both data
 *     directories (ADR 41), so that a member which has lost its data finds no record, and of the
 *     number of removed members, because the same two voters can recur only by a removal
 */
public record VoterPair(long peerId, String recordName) {
    /**
     * Returns the applied configuration. It is empty unless this member is one of two voters, knows
     * the other's directory, and the protocol version rules out etcd members.
     *
     * @param directoryOf maps the ID of a member to that of its data directory, if it is known
     */
    public static Optional<VoterPair> find(
            StateReader state, long memberId, LongFunction<OptionalLong> directoryOf) {
        List<Long> voterIds =
                state.membership().members().stream()
                        .filter(member -> !member.learner())
                        .map(Member::id)
                        .toList();
        int position = voterIds.indexOf(memberId);
        if (voterIds.size() != 2 || position < 0 || state.protocol().isEtcdCompatible()) {
            return Optional.empty();
        }
        OptionalLong first = directoryOf.apply(voterIds.getFirst());
        OptionalLong second = directoryOf.apply(voterIds.getLast());
        if (first.isEmpty() || second.isEmpty()) return Optional.empty();
        // Read after the members, so that a concurrent removal cannot yield an earlier name.
        int removals = state.membership().removedCount();
        String name = "%016x-%016x-%d".formatted(first.getAsLong(), second.getAsLong(), removals);
        return Optional.of(new VoterPair(voterIds.get(1 - position), name));
    }
}
