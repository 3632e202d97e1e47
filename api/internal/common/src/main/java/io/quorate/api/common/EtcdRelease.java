package io.quorate.api.common;

/** The etcd release whose API, behavior and output the server and the tools reproduce. */
public final class EtcdRelease {
    public static final String VERSION = "3.7.5";

    private EtcdRelease() {}
}
