package io.quorate.engine.raft.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.raft.Transcript;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Tests the commit index and vote results of simple and joint configurations. */
public class QuorumTest {
    private static MajorityConfig majority(long... ids) {
        return new MajorityConfig(IdSet.of(ids));
    }

    private static long committedIndex(JointConfig config, Map<Long, Long> ackedIndexes) {
        return config.committedIndex(voter -> ackedIndexes.getOrDefault(voter, 0L));
    }

    private static JointConfig simpleConfig(long... ids) {
        return new JointConfig(majority(ids), MajorityConfig.EMPTY);
    }

    @Test
    void commitIndexIsHighestIndexOnMajority() {
        assertEquals(
                100, committedIndex(simpleConfig(1, 2, 3), Map.of(1L, 100L, 2L, 101L, 3L, 99L)));
        assertEquals(99, committedIndex(simpleConfig(1, 2), Map.of(1L, 100L, 2L, 99L)));
        assertEquals(0, committedIndex(simpleConfig(1, 2, 3), Map.of(1L, 100L)));
        assertEquals(7, committedIndex(simpleConfig(1), Map.of(1L, 7L)));
        assertEquals(
                3,
                committedIndex(simpleConfig(1, 2, 3, 4), Map.of(1L, 9L, 2L, 8L, 3L, 3L, 4L, 1L)));
    }

    @Test
    void jointConfigNeedsBothMajorities() {
        var joint = new JointConfig(majority(1, 2, 3), majority(3, 4, 5));
        assertEquals(0, committedIndex(joint, Map.of(1L, 9L, 2L, 9L, 3L, 9L)));
        assertEquals(4, committedIndex(joint, Map.of(1L, 9L, 2L, 9L, 3L, 9L, 4L, 4L)));
        var votes = new HashMap<>(Map.of(1L, true, 2L, true));
        assertEquals(VoteResult.PENDING, joint.voteResult(votes));
        votes.putAll(Map.of(4L, false, 5L, false));
        assertEquals(VoteResult.LOST, joint.voteResult(votes));
        votes.putAll(Map.of(4L, true, 3L, true));
        assertEquals(VoteResult.WON, joint.voteResult(votes));
    }

    @Test
    void emptyConfigDoesNotAffectResult() {
        assertEquals(MajorityConfig.INFINITE, committedIndex(JointConfig.EMPTY, Map.of()));
        assertEquals(VoteResult.WON, JointConfig.EMPTY.voteResult(Map.of()));
    }

    @Test
    void idsAreUnsigned() {
        var set = IdSet.of(0x8e9e05c52164694dL, 1, -1);
        assertEquals(List.of(1L, 0x8e9e05c52164694dL, -1L), set.toList());
        assertEquals("(1 8e9e05c52164694d ffffffffffffffff)", set.toString());
    }

    @Test
    void commitIndexMatchesBruteForce() {
        var random = new Random(7);
        for (int run = 0; run < 10_000; run++) {
            int n = 1 + random.nextInt(9);
            var set = IdSet.EMPTY;
            Map<Long, Long> ackedIndexes = new HashMap<>();
            for (long id = 1; id <= n; id++) {
                set = set.with(id);
                if (random.nextInt(4) != 0) ackedIndexes.put(id, random.nextLong(6));
            }
            long expectedIndex = 0;
            for (long index = 1; index < 6; index++) {
                long candidate = index;
                var ackCount = ackedIndexes.values().stream().filter(a -> a >= candidate).count();
                if (ackCount > n / 2) expectedIndex = index;
            }
            assertEquals(
                    expectedIndex,
                    committedIndex(
                            new JointConfig(new MajorityConfig(set), MajorityConfig.EMPTY),
                            ackedIndexes));
        }
    }

    // ---- transcripts

    /**
     * Runs a transcript command: {@code committed cfg=(..) cfgj=(..)|zero idx=(..)} or {@code vote
     * cfg=(..) cfgj=(..) votes=(y n _)}. An underscore denotes a voter that has not responded.
     * Values are assigned to the voters in order of first appearance.
     */
    public static String runCommand(Transcript.Command command) {
        var incoming = parseIds(command.values("cfg"));
        var outgoing =
                command.values("cfgj").equals(List.of("zero"))
                        ? List.<Long>of()
                        : parseIds(command.values("cfgj"));
        var voterOrder = new ArrayList<Long>(incoming);
        outgoing.stream().filter(id -> !voterOrder.contains(id)).forEach(voterOrder::add);
        var values = command.values(command.name().equals("vote") ? "votes" : "idx");
        if (values.size() != voterOrder.size()) {
            return "error: mismatched input (explicit or _) for voters %s: %s\n"
                    .formatted(voterOrder, values);
        }
        var config =
                new JointConfig(
                        new MajorityConfig(IdSet.of(incoming)),
                        new MajorityConfig(IdSet.of(outgoing)));
        if (command.name().equals("vote")) {
            Map<Long, Boolean> votes = new HashMap<>();
            for (int i = 0; i < values.size(); i++) {
                if (!values.get(i).equals("_")) {
                    votes.put(voterOrder.get(i), values.get(i).equals("y"));
                }
            }
            var swappedConfig = new JointConfig(config.outgoing(), config.incoming());
            assertEquals(config.voteResult(votes), swappedConfig.voteResult(votes));
            return "Vote" + capitalize(config.voteResult(votes)) + "\n";
        }
        Map<Long, Long> ackedIndexes = new HashMap<>();
        for (int i = 0; i < values.size(); i++) {
            if (!values.get(i).equals("_")) {
                ackedIndexes.put(voterOrder.get(i), Long.parseLong(values.get(i)));
            }
        }
        long index = committedIndex(config, ackedIndexes);
        var text = index == MajorityConfig.INFINITE ? "∞" : Long.toString(index);
        return formatChart(config.ids(), ackedIndexes) + text + "\n";
    }

    private static List<Long> parseIds(List<String> texts) {
        return texts.stream().map(Long::parseLong).toList();
    }

    private static String capitalize(VoteResult result) {
        return result.name().charAt(0) + result.name().substring(1).toLowerCase();
    }

    /** Draws one bar per voter, whose length is the number of voters with a lower index. */
    private static String formatChart(IdSet voters, Map<Long, Long> ackedIndexes) {
        int n = voters.size();
        if (n == 0) return "<empty majority quorum>";
        var chart = new StringBuilder(" ".repeat(n)).append("    idx\n");
        for (long id : voters.toList()) {
            Long index = ackedIndexes.get(id);
            long ackedIndex = index == null ? 0 : index;
            int votersBehind =
                    (int)
                            voters.toList().stream()
                                    .filter(other ->
                                            ackedIndexes.getOrDefault(other, 0L) < ackedIndex)
                                    .count();
            chart.append(
                    index == null
                            ? "?" + " ".repeat(n)
                            : "x".repeat(votersBehind) + ">" + " ".repeat(n - votersBehind));
            chart.append(" %5d    (id=%x)\n".formatted(ackedIndex, id));
        }
        return chart.toString();
    }
}
