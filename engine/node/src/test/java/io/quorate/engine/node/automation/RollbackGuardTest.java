package io.quorate.engine.node.automation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.node.automation.PeerStatus.LogState;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.state.model.Member;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Tests which logs make up the election floor (ADR 45). */
class RollbackGuardTest {
    /** Member n has n entries, and member 1 computes its floor. */
    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(
            textBlock =
                    """
                    all voters respond,          voter voter copy,                          3
                    all voters respond,          voter voter voter voter copy,              5
                    all voters respond,          copy voter voter voter copy,               5
                    all voters respond,          voter voter copy absent-learner,           3
                    the rest is a majority,      voter voter voter absent copy,             3
                    the rest is a majority,      voter voter voter voter absent copy copy,  4
                    the rest is no majority,     voter absent copy,                         3
                    the rest is no majority,     voter voter absent copy,                   4
                    the rest is no majority,     voter voter absent copy copy,              5
                    the rest is no majority,     voter voter learner absent copy,           5
                    a learner cannot be elected, voter voter voter learner,                 3
                    """)
    void floorLeavesOutOnlyLogsThatWouldBlockAnElection(String reason, String roles, long index) {
        List<Member> members = new ArrayList<>();
        for (String role : roles.split(" ", -1)) {
            long id = members.size() + 1L;
            members.add(
                    new Member(
                            id,
                            role,
                            List.of("http://m:" + id),
                            List.of(),
                            role.endsWith("learner")));
        }
        List<Running> present =
                members.stream()
                        .filter(member -> !member.name().startsWith("absent"))
                        .map(member -> statusOf(member, members))
                        .toList();

        assertEquals(
                new EntryId(1, index),
                RollbackGuard.requiredEntry(present.getFirst(), present.subList(1, present.size())),
                reason);
    }

    private static Running statusOf(Member member, List<Member> members) {
        return new Running(
                member.peerUrls().getFirst(),
                member.id(),
                new ExistingCluster(1, members),
                false,
                0,
                members.size(),
                Optional.empty(),
                false,
                true,
                new LogState(1, new EntryId(1, member.id()), member.name().equals("copy")),
                Optional.empty());
    }
}
