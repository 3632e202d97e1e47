package io.quorate.etcdctl.connection;

import io.quorate.api.common.Product;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;

/** The flags that all commands accept. */
public final class GlobalFlags {
    static final String VARIABLE_PREFIX = Product.CURRENT.clientPrefix();

    public static final Flag[] ALL =
            markHidden(
                    Flag.of(
                            "endpoints",
                            FlagType.STRINGS,
                            "127.0.0.1:".concat(Integer.toString(Product.CURRENT.clientPort())),
                            "gRPC endpoints"),
                    Flag.bool("debug", "enable client-side debug logging"),
                    Flag.of(
                                    "write-out",
                                    FlagType.STRING,
                                    "simple",
                                    "set the output format (fields, json, protobuf, simple, table)")
                            .withShorthand("w")
                            .withChoices("fields", "json", "protobuf", "simple", "table"),
                    Flag.bool("hex", "print byte strings as hex encoded strings"),
                    durationFlag("dial-timeout", "2s", "dial timeout for client connections"),
                    durationFlag(
                            "command-timeout",
                            "5s",
                            "timeout for short running command (excluding dial timeout)"),
                    durationFlag("keepalive-time", "2s", "keepalive time for client connections"),
                    durationFlag(
                            "keepalive-timeout", "6s", "keepalive timeout for client connections"),
                    Flag.integer(
                            "max-request-bytes",
                            "client-side request send limit in bytes (if 0, it defaults to 2.0 MiB"
                                    + " (2 * 1024 * 1024).)"),
                    Flag.integer(
                            "max-recv-bytes",
                            "client-side response receive limit in bytes (if 0, it defaults to"
                                    + " \"math.MaxInt32\")"),
                    enabledByDefaultFlag(
                            "insecure-transport",
                            "disable transport security for client connections"),
                    enabledByDefaultFlag(
                            "insecure-discovery",
                            "accept insecure SRV records describing cluster endpoints"),
                    Flag.bool(
                            "insecure-skip-tls-verify",
                            "skip server certificate verification (CAUTION: this option should be"
                                    + " enabled only for testing purposes)"),
                    Flag.string("cert", "identify secure client using this TLS certificate file"),
                    Flag.string("key", "identify secure client using this TLS key file"),
                    Flag.string(
                            "cacert",
                            "verify certificates of TLS-enabled secure servers using this CA"
                                    + " bundle"),
                    Flag.string(
                            "credentials",
                            "directory with the endpoints and the certificates, from \"etcdctl credentials create\""),
                    Flag.string(
                            "auth-jwt-token",
                            "JWT token used for authentication (if this option is used, --user and"
                                    + " --password should not be set)"),
                    Flag.string(
                            "user",
                            "username[:password] for authentication (prompt if password is not"
                                    + " supplied)"),
                    Flag.string(
                            "password",
                            "password for authentication (if this option is used, --user option"
                                    + " shouldn't include password)"),
                    Flag.string(
                                    "discovery-srv",
                                    "domain name to query for SRV records describing cluster"
                                            + " endpoints")
                            .withShorthand("d"),
                    Flag.string(
                            "discovery-srv-name",
                            "service name to query when using DNS discovery"));

    private GlobalFlags() {}

    private static Flag durationFlag(String name, String defaultValue, String usage) {
        return Flag.of(name, FlagType.DURATION, defaultValue, usage);
    }

    private static Flag enabledByDefaultFlag(String name, String usage) {
        return Flag.of(name, FlagType.BOOL, "true", usage);
    }

    /** Hides the flags from each command's help; {@code etcdctl options} lists them. */
    private static Flag[] markHidden(Flag... flags) {
        for (int i = 0; i < flags.length; i++) flags[i] = flags[i].withHidden(true);
        return flags;
    }
}
