package io.quorate.engine.raft.confchange;

import io.quorate.engine.raft.protocol.EntryType;

import java.util.List;

/**
 * A configuration change. Its steps and transition determine how it is carried out:
 *
 * <ul>
 *   <li>one step and {@link Transition#AUTO}: as a simple change;
 *   <li>several steps, or another transition: through a joint configuration;
 *   <li>no steps and {@link Transition#AUTO}: leaves the joint configuration.
 * </ul>
 *
 * @param transition how a joint configuration is entered and left
 * @param steps the changes to individual members; empty to leave a joint configuration
 * @param context opaque application data
 * @param id opaque to Raft; only {@link EntryType#CONF_CHANGE} can encode it
 * @param encoding the entry type in the log: {@link EntryType#CONF_CHANGE} (one step and AUTO) or
 *     {@link EntryType#CONF_CHANGE_V2}
 */
public record ConfChange(
        Transition transition, List<Step> steps, byte[] context, long id, EntryType encoding) {
    /** The change that leaves a joint configuration. */
    public static final ConfChange LEAVE_JOINT =
            new ConfChange(Transition.AUTO, List.of(), new byte[0]);

    public ConfChange {
        steps = List.copyOf(steps);
        boolean valid =
                switch (encoding) {
                    case CONF_CHANGE -> steps.size() == 1 && transition == Transition.AUTO;
                    case CONF_CHANGE_V2 -> id == 0;
                    case NORMAL -> false;
                };
        if (!valid) {
            throw new IllegalArgumentException(
                    "entry type " + encoding + " cannot encode " + steps + ", " + transition);
        }
    }

    /** Creates a change that is encoded as {@link EntryType#CONF_CHANGE_V2}. */
    public ConfChange(Transition transition, List<Step> steps, byte[] context) {
        this(transition, steps, context, 0, EntryType.CONF_CHANGE_V2);
    }

    /** Returns a simple change in the original encoding, which is what etcd members propose. */
    public static ConfChange single(long id, Kind kind, long member, byte[] context) {
        var steps = List.of(new Step(kind, member));
        return new ConfChange(Transition.AUTO, steps, context, id, EntryType.CONF_CHANGE);
    }

    /** Whether and how to use joint consensus. The ordinal is the value on the wire. */
    public enum Transition {
        /** Uses a joint configuration only if necessary, and leaves it automatically. */
        AUTO,
        /** Always uses a joint configuration, and leaves it automatically. */
        JOINT_IMPLICIT,
        /**
         * Always uses a joint configuration, which the application leaves by proposing an empty
         * change.
         */
        JOINT_EXPLICIT;

        private String wireName() {
            return switch (this) {
                case AUTO -> "ConfChangeTransitionAuto";
                case JOINT_IMPLICIT -> "ConfChangeTransitionJointImplicit";
                case JOINT_EXPLICIT -> "ConfChangeTransitionJointExplicit";
            };
        }
    }

    /** The type of a step. The ordinal is the value on the wire. */
    public enum Kind {
        ADD_NODE,
        REMOVE_NODE,
        UPDATE_NODE,
        ADD_LEARNER_NODE;

        private String wireName() {
            return switch (this) {
                case ADD_NODE -> "ConfChangeAddNode";
                case REMOVE_NODE -> "ConfChangeRemoveNode";
                case UPDATE_NODE -> "ConfChangeUpdateNode";
                case ADD_LEARNER_NODE -> "ConfChangeAddLearnerNode";
            };
        }
    }

    /**
     * A change to one member.
     *
     * @param kind the type of change
     * @param id the member ID; 0 makes the step a no-op
     */
    public record Step(Kind kind, long id) {}

    boolean leavesJoint() {
        return transition == Transition.AUTO && steps.isEmpty();
    }

    boolean entersJoint() {
        return transition != Transition.AUTO || steps.size() > 1;
    }

    boolean autoLeave() {
        return transition != Transition.JOINT_EXPLICIT;
    }

    /**
     * Returns this change with all member IDs set to 0. The application applies this in place of a
     * change that it rejects.
     */
    public ConfChange asNoOp() {
        var noOpSteps = steps.stream().map(step -> new Step(step.kind(), 0)).toList();
        return new ConfChange(transition, noOpSteps, context, id, encoding);
    }

    /** Returns a description for log messages. */
    public String describe() {
        var text = new StringBuilder("transition:").append(transition.wireName());
        for (var step : steps) {
            text.append(" changes:{type:").append(step.kind().wireName());
            text.append(" node_id:").append(Long.toUnsignedString(step.id())).append('}');
        }
        if (context.length > 0) text.append(" context:").append(context.length).append(" bytes");
        return text.toString();
    }
}
