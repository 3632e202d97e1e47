package io.quorate.engine.state.compat;

/** The releases of etcd that apply a log alike, by the version of the cluster. */
public enum EtcdReleaseLine {
    /** None is agreed on yet, or 3.0, which etcd sets while a founder is missing, or up to 3.4. */
    EARLIER,
    V3_5,
    V3_6,
    V3_7,
    /** One that came after this release. */
    LATER;

    /**
     * @param version such as {@code 3.6.0}; empty for none
     */
    public static EtcdReleaseLine of(String version) {
        if (version.startsWith("3.7.")) return V3_7;
        if (version.startsWith("3.6.")) return V3_6;
        if (version.startsWith("3.5.")) return V3_5;
        return version.matches("|2\\..*|3\\.[0-4]\\..*") ? EARLIER : LATER;
    }

    /** Whether the v2 store is part of the state, and has the last word on the members. */
    public boolean hasV2Store() {
        return this == EARLIER || this == V3_5;
    }

    /** Whether only the member that answers a transaction looks at its outermost reads. */
    public boolean readsOnProposerOnly() {
        return this == V3_5 || this == V3_6;
    }
}
