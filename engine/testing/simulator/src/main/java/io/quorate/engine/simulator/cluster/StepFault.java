package io.quorate.engine.simulator.cluster;

import java.util.ArrayList;
import java.util.List;

/**
 * A fault in the middle of a step of automatic membership.
 *
 * @param after whether it strikes just after the operation, or just before it
 */
record StepFault(Kind kind, Operation operation, boolean after) {
    /** What happens to the host. */
    enum Kind {
        CRASH,
        PARTITION,
        VOLUME_LOSS
    }

    /** What a controller does to its surroundings. */
    enum Operation {
        SAVE_JOIN_STATE,
        DELETE_JOIN_STATE,
        STAGE,
        SET_ASIDE,
        CREATE,
        START,
        STOP,
        RECORD_RESTORE
    }

    static List<StepFault> all() {
        List<StepFault> all = new ArrayList<>();
        for (Operation operation : Operation.values()) {
            for (Kind kind : Kind.values()) {
                all.add(new StepFault(kind, operation, false));
                all.add(new StepFault(kind, operation, true));
            }
        }
        return all;
    }

    /** Returns whether the operation occurs only, or mostly, during a restore. */
    boolean needsRestore() {
        return switch (operation) {
            case STAGE, SET_ASIDE, STOP, RECORD_RESTORE -> true;
            case SAVE_JOIN_STATE, DELETE_JOIN_STATE, CREATE, START -> false;
        };
    }
}
