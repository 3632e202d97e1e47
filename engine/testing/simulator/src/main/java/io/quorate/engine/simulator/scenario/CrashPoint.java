package io.quorate.engine.simulator.scenario;

import java.util.ArrayList;
import java.util.List;

/**
 * A step of a multi-step operation right after which the simulator can crash a member.
 *
 * @param operation what is in progress
 * @param role the crashing member's part in it
 * @param step the last step that this member has completed
 */
public record CrashPoint(Operation operation, Role role, Step step) {
    /** An operation that takes several durable steps. */
    public enum Operation {
        /** The first start of an initial member. */
        BOOTSTRAP,
        /** The first start of a member that was added. */
        JOIN,
        /** A log entry that adds a voter or a learner. */
        ADD,
        /** A log entry that promotes a learner. */
        PROMOTE,
        /** A log entry that removes a member. */
        REMOVE,
        /** The transfer and installation of a snapshot. */
        SNAPSHOT,
        /** The replacement of the checkpoint of the key index. */
        INDEX_CHECKPOINT
    }

    /** A member's part in an operation. */
    public enum Role {
        /**
         * The member starts, is added, promoted or removed, receives the snapshot or writes the
         * checkpoint.
         */
        SUBJECT,
        /** The member is the leader and not the subject. */
        LEADER,
        /** The member is neither the subject nor the leader. */
        OTHER
    }

    /** A step of an operation. */
    public enum Step {
        /** The log holds the member's identity and nothing else. */
        IDENTITY_STORED,
        /** The cluster lists the member's client URLs, but its first log record is not durable. */
        PUBLISHED,
        /** The leader's term is durable, but no entry or snapshot is. */
        TERM_STORED,
        /** The state store that survives the crash predates the entry that adds the member. */
        EARLIER_STATE_FLUSHED,
        /** The entry is in the log but not durable. */
        APPENDED,
        /** The entry is durable. */
        DURABLE,
        /** The member knows that the entry is committed. */
        COMMITTED,
        /** The entry is applied, but the state store is not flushed. */
        APPLIED,
        /** The state store is flushed with the entry applied, or with the new checkpoint. */
        FLUSHED,
        /** The snapshot is being sent. */
        SENDING,
        /** The snapshot has been received, but Raft has not accepted it yet. */
        RECEIVED,
        /** The snapshot has replaced the state store, but the log is still the old one. */
        STATE_REPLACED,
        /** The log starts at the snapshot. */
        LOG_RESET,
        /** A part of the new checkpoint is written. */
        WRITING,
        /** The new checkpoint is durable, but the state store refers to the old one. */
        WRITTEN,
        /** The state store refers to the new checkpoint, but is not flushed. */
        REFERENCED,
        /** The old checkpoint is deleted. */
        OLD_DELETED
    }

    /** Returns every point that the simulator can reach. */
    public static List<CrashPoint> all() {
        List<CrashPoint> all = new ArrayList<>();
        addPoints(all, Operation.BOOTSTRAP, Role.SUBJECT, Step.IDENTITY_STORED, Step.PUBLISHED);
        addPoints(
                all,
                Operation.JOIN,
                Role.SUBJECT,
                Step.IDENTITY_STORED,
                Step.PUBLISHED,
                Step.TERM_STORED,
                Step.EARLIER_STATE_FLUSHED);
        for (Operation change : List.of(Operation.ADD, Operation.PROMOTE, Operation.REMOVE)) {
            for (Role role : Role.values()) {
                addPoints(
                        all,
                        change,
                        role,
                        Step.APPENDED,
                        Step.DURABLE,
                        Step.COMMITTED,
                        Step.APPLIED,
                        Step.FLUSHED);
            }
        }
        addPoints(all, Operation.SNAPSHOT, Role.LEADER, Step.SENDING, Step.RECEIVED);
        addPoints(
                all,
                Operation.SNAPSHOT,
                Role.SUBJECT,
                Step.RECEIVED,
                Step.TERM_STORED,
                Step.STATE_REPLACED,
                Step.LOG_RESET);
        addPoints(
                all,
                Operation.INDEX_CHECKPOINT,
                Role.SUBJECT,
                Step.WRITING,
                Step.WRITTEN,
                Step.REFERENCED,
                Step.FLUSHED,
                Step.OLD_DELETED);
        // A member starts only after its addition is committed, so it learns that the entry is
        // committed as soon as it receives it.
        all.remove(new CrashPoint(Operation.ADD, Role.SUBJECT, Step.APPENDED));
        all.remove(new CrashPoint(Operation.ADD, Role.SUBJECT, Step.DURABLE));
        return all;
    }

    private static void addPoints(
            List<CrashPoint> all, Operation operation, Role role, Step... steps) {
        for (Step step : steps) all.add(new CrashPoint(operation, role, step));
    }

    @Override
    public String toString() {
        return operation + "/" + role + "/" + step;
    }
}
