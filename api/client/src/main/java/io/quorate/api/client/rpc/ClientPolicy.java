package io.quorate.api.client.rpc;

/** The rules in which Quorate's programs behave like etcd's, and not like the Java client. */
public enum ClientPolicy {
    /** The Java client (ADR 54). */
    APPLICATION,
    /** Waits on a member that has no leader, like etcd's Go client. */
    TOOL,
    /** Fails a watch on a member that has no leader, like {@code etcdctl watch}. */
    TOOL_REQUIRING_LEADER;

    /** A behavior that etcd's Go client lacks by default. */
    public enum Rule {
        /** Makes a member without a leader reject the calls that need one. */
        REQUIRES_LEADER,
        /** Does not retry such a rejection. */
        REPORTS_MISSING_LEADER,
        /**
         * Tries another member if one is overloaded, is a learner, has no leader or does not
         * answer. Gives up at once if the TLS settings are wrong for all members.
         */
        LEAVES_BAD_MEMBERS,
        /** Gives urgent calls their own {@link Lane}, and keeps interrupts away from sockets. */
        SHIELDS_FROM_APPLICATION,
        /** Checks that a watch stays in one history, and keeps an idle watch resumable. */
        GUARDS_WATCHES,
        /** Labels the keys of locks, polls them, and warns of a refused release. */
        GUARDS_LOCKS
    }

    boolean has(Rule rule) {
        return switch (this) {
            case APPLICATION -> rule != Rule.REPORTS_MISSING_LEADER;
            case TOOL -> false;
            case TOOL_REQUIRING_LEADER ->
                    rule == Rule.REQUIRES_LEADER || rule == Rule.REPORTS_MISSING_LEADER;
        };
    }
}
