package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks the argument of ADR 45 for {@link ElectionFloor} by visiting every state of a small model.
 * Node 0 is rolled back once, to any earlier state. The other nodes keep counting the votes and
 * acknowledgments that it gave before. A request and its response are one step.
 */
final class ElectionFloorModelTest {
    /** Three terms have 1.3 million states. */
    private static final int MAX_TERM = Integer.getInteger("quorate.raft.modelTerms", 2);

    private static final String SAFE = "safe";
    private static final String TWO_LEADERS = "two leaders in one term";
    private static final String LOST_ENTRY = "a leader lacks a committed entry";

    private enum Weakening {
        NONE,
        TERM_IGNORED,
        VOTE_IGNORES_LOG,
        CAMPAIGN_IGNORES_LOG,
        LAST_VOTERS_LOG_IGNORED,
        LAST_VOTER_NOT_ASKED,
        /** Only the entries that it has applied count for the floor, and must survive. */
        LAST_VOTER_STALLED,
        STALLED_VOTERS_APPLIED_ENTRY_IGNORED;

        boolean stallsLastVoter() {
            return this == LAST_VOTER_STALLED || this == STALLED_VOTERS_APPLIED_ENTRY_IGNORED;
        }
    }

    @Test
    @Tag("ci")
    void floorOfAllOtherVotersIsSafe() {
        assertEquals(SAFE, new Model(3, MAX_TERM, 2, Weakening.NONE).check());
        assertEquals(SAFE, new Model(5, 1, 0, Weakening.NONE).check());
    }

    @Test
    void eachRuleIsNeeded() {
        assertEquals(TWO_LEADERS, new Model(3, 2, 0, Weakening.TERM_IGNORED).check());
        assertEquals(LOST_ENTRY, new Model(3, 2, 1, Weakening.VOTE_IGNORES_LOG).check());
        assertEquals(LOST_ENTRY, new Model(3, 2, 1, Weakening.CAMPAIGN_IGNORES_LOG).check());
    }

    /** The voter that is not asked may be a candidate that holds the forgotten vote. */
    @Test
    void voterInEachQuorumIsNotEnough() {
        assertEquals(TWO_LEADERS, new Model(5, 1, 0, Weakening.LAST_VOTER_NOT_ASKED).check());
    }

    /** A copied volume may be current, and the only one with an entry that node 0 has forgotten. */
    @Test
    void logOfEachVoterIsNeeded() {
        assertEquals(LOST_ENTRY, new Model(3, 2, 1, Weakening.LAST_VOTERS_LOG_IGNORED).check());
    }

    @Test
    @Tag("ci")
    void entriesThatAStalledVoterHasAppliedSurvive() {
        assertEquals(SAFE, new Model(3, MAX_TERM, 2, Weakening.LAST_VOTER_STALLED).check());
        assertEquals(
                LOST_ENTRY,
                new Model(3, 2, 1, Weakening.STALLED_VOTERS_APPLIED_ENTRY_IGNORED).check());
    }

    /**
     * A node. Its log has one digit per entry, the entry's term.
     *
     * @param supporters as a bit set: the votes of a candidate, or the nodes that have acknowledged
     *     the whole log of a leader; 0 for a follower
     */
    private record Node(int term, int vote, String log, boolean leader, int supporters) {
        Node asFollower(int newTerm) {
            return new Node(newTerm, newTerm > term ? -1 : vote, log, false, 0);
        }

        Node withSupporter(int id) {
            return new Node(term, vote, log, leader, supporters | 1 << id);
        }
    }

    /**
     * The nodes and the history.
     *
     * @param saved the state to which node 0 can be rolled back; null before it is saved
     * @param floor a node with the term and log of the floor; null before the rollback
     * @param electedTerms the terms that have had a leader, as a bit set
     */
    private record State(
            List<Node> nodes, Node saved, Node floor, int electedTerms, String committed) {
        State with(int id, Node node) {
            List<Node> copy = new ArrayList<>(nodes);
            copy.set(id, node);
            return new State(copy, saved, floor, electedTerms, committed);
        }
    }

    private static final class Model {
        private final int size;
        private final int maxTerm;
        private final int maxEntries;
        private final Weakening weakening;
        private final Set<State> seen = new HashSet<>();
        private final Deque<State> pending = new ArrayDeque<>();
        private String result = SAFE;

        Model(int size, int maxTerm, int maxEntries, Weakening weakening) {
            this.size = size;
            this.maxTerm = maxTerm;
            this.maxEntries = maxEntries;
            this.weakening = weakening;
        }

        String check() {
            List<Node> nodes = new ArrayList<>();
            for (int id = 0; id < size; id++) nodes.add(new Node(0, -1, "", false, 0));
            visit(new State(nodes, null, null, 0, ""));
            while (!pending.isEmpty() && result.equals(SAFE)) {
                State state = pending.remove();
                rollBack(state);
                for (int id = 0; id < size; id++) {
                    campaign(state, id);
                    lead(state, id);
                    for (int to = 0; to < size; to++) {
                        if (to != id) send(state, id, to);
                    }
                }
            }
            System.out.printf(
                    "%d voters, %s: %d states, %s%n", size, weakening, seen.size(), result);
            return result;
        }

        private void visit(State state) {
            if (seen.add(state)) pending.add(state);
        }

        /** Saves node 0, rolls it back, or lowers its floor to what the others have now. */
        private void rollBack(State s) {
            int term = 0;
            String log = "";
            for (int id = 1;
                    id < size - (weakening == Weakening.LAST_VOTER_NOT_ASKED ? 1 : 0);
                    id++) {
                Node voter = s.nodes.get(id);
                if (weakening != Weakening.TERM_IGNORED) term = Math.max(term, voter.term);
                if (weakening == Weakening.LAST_VOTERS_LOG_IGNORED && id == size - 1) continue;
                String counted = voter.log;
                if (weakening.stallsLastVoter() && id == size - 1) {
                    counted = weakening == Weakening.LAST_VOTER_STALLED ? s.committed : "";
                }
                if (isAtLeast(counted, log)) log = counted;
            }
            if (s.floor != null) {
                Node floor = new Node(s.floor.term, -1, log, false, 0);
                if (!isAtLeast(log, s.floor.log)) {
                    visit(new State(s.nodes, null, floor, s.electedTerms, s.committed));
                }
            } else if (s.saved == null) {
                visit(
                        new State(
                                s.nodes,
                                s.nodes.getFirst().asFollower(s.nodes.getFirst().term),
                                null,
                                s.electedTerms,
                                s.committed));
            } else {
                Node floor = new Node(term, -1, log, false, 0);
                visit(
                        new State(s.nodes, null, floor, s.electedTerms, s.committed)
                                .with(0, s.saved.asFollower(Math.max(term, s.saved.term))));
            }
        }

        private void campaign(State s, int id) {
            Node node = s.nodes.get(id);
            boolean restricted =
                    id == 0 && s.floor != null && weakening != Weakening.CAMPAIGN_IGNORES_LOG;
            if (node.term == maxTerm || (restricted && !isAtLeast(node.log, s.floor.log))) return;
            visit(s.with(id, new Node(node.term + 1, id, node.log, false, 1 << id)));
        }

        /** Wins an election, commits the log, or appends to it. */
        private void lead(State s, int id) {
            Node node = s.nodes.get(id);
            boolean hasQuorum = Integer.bitCount(node.supporters) > size / 2;
            if (!node.leader && hasQuorum) {
                if ((s.electedTerms & 1 << node.term) != 0) result = TWO_LEADERS;
                // The leader of an earlier term may still be elected, but cannot commit.
                if (!node.log.startsWith(s.committed) && node.term > lastTerm(s.committed)) {
                    result = LOST_ENTRY;
                }
                visit(
                        new State(
                                        s.nodes,
                                        s.saved,
                                        s.floor,
                                        s.electedTerms | 1 << node.term,
                                        s.committed)
                                .with(id, new Node(node.term, id, node.log, true, 1 << id)));
            }
            // With a stalled voter, the history has only what that has applied before the rollback.
            boolean isRecorded =
                    !weakening.stallsLastVoter()
                            || (s.floor == null && s.nodes.getLast().log.startsWith(node.log));
            if (node.leader
                    && hasQuorum
                    && isRecorded
                    && lastTerm(node.log) == node.term
                    && !s.committed.startsWith(node.log)) {
                if (!node.log.startsWith(s.committed)) result = LOST_ENTRY;
                visit(new State(s.nodes, s.saved, s.floor, s.electedTerms, node.log));
            }
            if (node.leader && node.log.length() < maxEntries) {
                visit(s.with(id, new Node(node.term, id, node.log + node.term, true, 1 << id)));
            }
        }

        /** Replicates the log of a leader, or requests a vote for a candidate. */
        private void send(State s, int from, int to) {
            Node sender = s.nodes.get(from);
            Node receiver = s.nodes.get(to);
            if (sender.supporters == 0 || sender.term < receiver.term) return;
            State supported = s.with(from, sender.withSupporter(to));
            Node follower = receiver.asFollower(sender.term);
            if (sender.leader) {
                String log = receiver.log.startsWith(sender.log) ? receiver.log : sender.log;
                visit(supported.with(to, new Node(sender.term, follower.vote, log, false, 0)));
            } else if ((follower.vote == -1 || follower.vote == from)
                    && isAtLeast(sender.log, receiver.log)
                    && (to != 0 || floorAllows(s.floor, sender, follower.vote == from))) {
                visit(supported.with(to, new Node(sender.term, from, receiver.log, false, 0)));
            } else if (sender.term > receiver.term) {
                visit(s.with(to, follower));
            }
        }

        private boolean floorAllows(Node floor, Node candidate, boolean repeatsVote) {
            return floor == null
                    || ((candidate.term > floor.term || repeatsVote)
                            && (weakening == Weakening.VOTE_IGNORES_LOG
                                    || isAtLeast(candidate.log, floor.log)));
        }

        private static boolean isAtLeast(String log, String other) {
            return lastTerm(log) > lastTerm(other)
                    || (lastTerm(log) == lastTerm(other) && log.length() >= other.length());
        }

        private static int lastTerm(String log) {
            return log.isEmpty() ? 0 : log.charAt(log.length() - 1) - '0';
        }
    }
}
