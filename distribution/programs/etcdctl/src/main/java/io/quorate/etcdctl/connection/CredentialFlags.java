package io.quorate.etcdctl.connection;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.tls.CredentialsDirectory;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Fills in the connection flags from a {@link CredentialsDirectory}. That is {@code --credentials}
 * or, if no flag says where or how to connect, the one that {@code etcd init} or {@code etcd join}
 * has left for this user.
 */
public final class CredentialFlags {
    private static final List<String> CONNECTION_FLAGS =
            List.of("endpoints", "discovery-srv", "cacert", "cert", "key");

    private CredentialFlags() {}

    /** Returns the flags, with {@code credentials} set to the directory that is in use, if any. */
    static FlagValues apply(FlagValues flags, Map<String, String> environment) {
        Optional<CredentialsDirectory> found = find(flags, environment);
        if (found.isEmpty()) return flags;
        CredentialsDirectory directory = found.get();
        try {
            Map<String, String> defaults =
                    Map.of(
                            "credentials", directory.path().toString(),
                            "endpoints", String.join(",", directory.readEndpoints()),
                            "cacert", directory.caFile().toString(),
                            "cert", directory.certificateFile().toString(),
                            "key", directory.keyFile().toString());
            FlagValues result = flags;
            for (Flag flag : GlobalFlags.ALL) {
                String value = defaults.get(flag.name());
                if (value != null && !flags.isSet(flag.name())) {
                    result = result.with(flag, Latin1Strings.encodeUtf8(value));
                }
            }
            return result;
        } catch (IOException | UsageException e) {
            throw ExitException.badArguments(
                    Latin1Strings.encodeUtf8(
                            "cannot use the credentials in %s: %s; create them with \"etcdctl credentials create\""
                                    .formatted(directory.path(), e.getMessage())));
        }
    }

    private static Optional<CredentialsDirectory> find(
            FlagValues flags, Map<String, String> environment) {
        if (flags.isSet("credentials")) {
            return Optional.of(
                    new CredentialsDirectory(
                            Path.of(Latin1Strings.decodeUtf8(flags.getString("credentials")))));
        }
        return CONNECTION_FLAGS.stream().anyMatch(flags::isSet)
                ? Optional.empty()
                : findDefault(environment);
    }

    /** Returns the user's or else the service's directory, if it is readable. Reads no file. */
    public static Optional<CredentialsDirectory> findDefault(Map<String, String> environment) {
        String home = Latin1Strings.decodeUtf8(environment.getOrDefault("HOME", ""));
        return Stream.concat(
                        CredentialsDirectory.ofUser(home).stream(),
                        Stream.of(CredentialsDirectory.OF_SERVICE))
                .filter(directory -> Files.isReadable(directory.endpointsFile()))
                .findFirst();
    }
}
