package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** Flags of earlier etcd releases. */
final class LegacyFlags {
    /** Flags of etcd 0.x and 2.0 that etcd still accepts and ignores. */
    static final Set<String> IGNORED_NAMES =
            Set.of(
                    "cluster-active-size",
                    "cluster-remove-delay",
                    "cluster-sync-interval",
                    "config",
                    "force",
                    "max-result-buffer",
                    "max-retry-attempts",
                    "peer-heartbeat-interval",
                    "peer-election-timeout",
                    "retry-interval",
                    "snapshot",
                    "v",
                    "vv",
                    "test.coverprofile",
                    "test.outputdir");

    /** Flags that etcd 3.7 has removed but this server supports, in help order. */
    static final List<ServerFlag> SUPPORTED =
            List.of(
                    ServerFlag.of(
                            "discovery",
                            Section.LEGACY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Discovery v2: URL used to bootstrap the cluster.",
                            "Either a token URL of a discovery registry or a key directory on any"
                                    + " server with the v2 API."),
                    ServerFlag.of(
                            "discovery-proxy",
                            Section.LEGACY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Discovery v2: HTTP proxy for the discovery URL.",
                            ""),
                    ServerFlag.of(
                            "experimental-enable-v2v3",
                            Section.LEGACY,
                            Type.STRING,
                            "",
                            "",
                            Support.DEFAULT_ONLY,
                            "Prefix of v3 keys that emulate the v2 store.",
                            "The emulation was removed after etcd 3.5. Its keys remain readable"
                                    + " through the v3 API."),
                    ServerFlag.of(
                            "proxy",
                            Section.LEGACY,
                            Type.STRING,
                            "off",
                            "",
                            Support.DEFAULT_ONLY,
                            "Mode of the v2 proxy.",
                            "The v2 proxy was removed after etcd 3.5; use \"etcd gateway\""
                                    + " instead."),
                    proxyTimeout("proxy-dial-timeout", "1000"),
                    proxyTimeout("proxy-failure-wait", "5000"),
                    proxyTimeout("proxy-read-timeout", "0"),
                    proxyTimeout("proxy-refresh-interval", "30000"),
                    proxyTimeout("proxy-write-timeout", "5000"));

    /** Hints for flags that etcd removed before 3.5, by flag name. */
    static final Map<String, String> REMOVED_FLAG_HINTS =
            Map.ofEntries(
                    Map.entry("ca-file", "use --trusted-ca-file and --client-cert-auth"),
                    Map.entry(
                            "peer-ca-file",
                            "use --peer-trusted-ca-file and --peer-client-cert-auth"),
                    Map.entry("debug", "use --log-level=debug"),
                    Map.entry("log-package-levels", "use --log-level"),
                    Map.entry("log-output", "use --log-outputs"));

    private LegacyFlags() {}

    private static ServerFlag proxyTimeout(String name, String defaultMillis) {
        return ServerFlag.of(
                name,
                Section.LEGACY,
                Type.UNSIGNED,
                defaultMillis,
                "",
                Support.NO_EFFECT,
                "Setting of the v2 proxy, in milliseconds.",
                "The v2 proxy was removed after etcd 3.5.");
    }
}
