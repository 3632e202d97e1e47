package io.quorate.engine.server.config;

import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.TextFiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The secret that all members share. Its file is reread for each use, so that the secret can be
 * rotated without a restart. Thread-safe.
 *
 * <p>Anyone who can reach a peer port gets a signature or a public key, and can try to guess the
 * secret offline. The secret therefore has a minimum length.
 */
public final class MembershipSecret implements Supplier<byte[]> {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private static final int MIN_BYTES = 16;

    /** The minimum for a secret that is the only protection of the peer port. */
    private static final int MIN_TLS_BYTES = 32;

    private final Optional<Path> file;
    private final int minBytes;
    // Guarded by this.
    private String secret;
    private String lastError = "";

    private MembershipSecret(ServerConfig config) {
        this.file = config.get(MEMBERSHIP_SECRET_FILE);
        this.minBytes =
                config.derivesPeerTlsFromSecret() && config.listensForPeersWithTls()
                        ? MIN_TLS_BYTES
                        : MIN_BYTES;
        this.secret =
                file.isPresent()
                        ? read(file.get())
                        : requireLength(config.get(MEMBERSHIP_SECRET).strip(), MEMBERSHIP_SECRET);
    }

    /**
     * Returns the secret, if one is configured.
     *
     * @throws ConfigException if it is unreadable, too short, or set twice
     */
    public static Optional<Supplier<byte[]>> of(ServerConfig config) {
        if (!config.hasMembershipSecret()) return Optional.empty();
        if (config.get(MEMBERSHIP_SECRET_FILE).isPresent()
                && !config.get(MEMBERSHIP_SECRET).isEmpty()) {
            throw new ConfigException(
                    "both %s and %s are set; remove one"
                            .formatted(MEMBERSHIP_SECRET, MEMBERSHIP_SECRET_FILE));
        }
        return Optional.of(new MembershipSecret(config));
    }

    /** Returns the most recent valid secret. */
    @Override
    public synchronized byte[] get() {
        // A pipe can be read only once.
        file.filter(Files::isRegularFile).ifPresent(this::reload);
        return secret.getBytes(UTF_8);
    }

    private void reload(Path path) {
        try {
            String previous = secret;
            secret = read(path);
            lastError = "";
            if (secret.equals(previous)) return;
            LOG.log(INFO, "the membership secret changed", LogFields.of("file", path.toString()));
        } catch (ConfigException e) {
            String error = String.valueOf(e.getMessage());
            if (error.equals(lastError)) return;
            lastError = error;
            LOG.log(
                    WARNING,
                    "failed to reload the membership secret; keeping the previous one",
                    LogFields.of("error", error));
        }
    }

    private String read(Path path) {
        try {
            return requireLength(TextFiles.readSecret(path), path);
        } catch (IOException e) {
            throw new ConfigException(
                    "cannot read " + MEMBERSHIP_SECRET_FILE + ": " + e.getMessage(), e);
        }
    }

    private String requireLength(String text, Object source) {
        if (text.getBytes(UTF_8).length >= minBytes) return text;
        throw new ConfigException(
                "the secret in %s is shorter than %d bytes; create one with \"openssl rand -hex 32\""
                        .formatted(source, minBytes));
    }
}
