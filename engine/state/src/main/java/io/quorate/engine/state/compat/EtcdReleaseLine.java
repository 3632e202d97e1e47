package io.quorate.engine.state.compat;

/** A group of etcd releases that apply the log identically, selected by the cluster version. */
public enum EtcdReleaseLine {
    /**
     * No cluster version yet, or a version up to 3.4. This includes 3.0, which etcd sets while an
     * initial member is missing.
     */
    EARLIER,
    V3_5,
    V3_6,
    V3_7,
    /** A version newer than this server knows. */
    LATER;

    /**
     * Returns the group of a cluster version.
     *
     * @param version such as {@code 3.6.0}, or empty if there is none
     */
    public static EtcdReleaseLine of(String version) {
        if (version.startsWith("3.7.")) return V3_7;
        if (version.startsWith("3.6.")) return V3_6;
        if (version.startsWith("3.5.")) return V3_5;
        return version.matches("|2\\..*|3\\.[0-4]\\..*") ? EARLIER : LATER;
    }

    /** Returns 5, 6 or 7 for the supported releases, and 0 for the others. */
    int minorVersion() {
        return switch (this) {
            case V3_5 -> 5;
            case V3_6 -> 6;
            case V3_7 -> 7;
            case EARLIER, LATER -> 0;
        };
    }

    /**
     * Returns whether the v2 store is part of the state, and is the source of truth for membership.
     */
    public boolean hasV2Store() {
        return this == EARLIER || this == V3_5;
    }

    /**
     * Returns whether only the member that responds to a transaction executes its top-level range
     * operations.
     */
    public boolean readsOnProposerOnly() {
        return this == V3_5 || this == V3_6;
    }
}
