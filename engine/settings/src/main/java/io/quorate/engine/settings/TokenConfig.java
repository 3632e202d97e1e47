package io.quorate.engine.settings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** The type of token that a member issues at login ({@code --auth-token}). */
public sealed interface TokenConfig {
    /** etcd's error message for an invalid flag value. */
    String INVALID_OPTIONS = "auth: invalid auth options";

    /** etcd's default: simple tokens with a TTL of five minutes. */
    TokenConfig DEFAULT = new Simple(Duration.ofMinutes(5));

    /**
     * Random tokens that each member keeps in memory.
     *
     * @param ttl the idle time after which a token expires; must be positive
     */
    record Simple(Duration ttl) implements TokenConfig {}

    /**
     * JSON Web Tokens, which any member with the key can verify. The algorithm and the keys are not
     * validated here, because that needs the optional JWT library.
     *
     * @param method the signing algorithm, such as {@code RS256}
     * @param privateKey PEM, or the raw secret for HMAC; empty for a member that only verifies
     * @param publicKey PEM; may be empty if it can be derived from the private key
     * @param ttl the lifetime of a token
     */
    record Jwt(String method, byte[] privateKey, byte[] publicKey, Duration ttl)
            implements TokenConfig {
        private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);

        private static Jwt fromOptions(
                Map<String, String> options, Function<String, Duration> durationParser) {
            try {
                String ttl = options.getOrDefault("ttl", "");
                return new Jwt(
                        options.getOrDefault("sign-method", ""),
                        readFile(options.get("priv-key")),
                        readFile(options.get("pub-key")),
                        ttl.isEmpty() ? DEFAULT_TTL : durationParser.apply(ttl));
            } catch (IOException e) {
                throw new IllegalArgumentException(
                        INVALID_OPTIONS + ": cannot read " + e.getMessage(), e);
            }
        }

        private static byte[] readFile(@Nullable String path) throws IOException {
            return path == null || path.isEmpty() ? new byte[0] : Files.readAllBytes(Path.of(path));
        }
    }

    /** No token is accepted, so users cannot log in. */
    record None() implements TokenConfig {}

    /**
     * Parses {@code --auth-token}: a token type followed by comma-separated {@code name=value}
     * options.
     *
     * @param simpleTtl the TTL of simple tokens; zero for the default
     * @param durationParser parses a Go duration, throwing {@link IllegalArgumentException} if it
     *     is invalid
     * @throws IllegalArgumentException with etcd's message if the value is invalid or a key file is
     *     unreadable
     */
    static TokenConfig parse(
            String text, Duration simpleTtl, Function<String, Duration> durationParser) {
        String[] parts = text.split(",", -1);
        Map<String, String> options = new HashMap<>();
        for (int i = 1; i < parts.length; i++) {
            String[] pair = parts[i].split("=", -1);
            if (pair.length != 2 || options.put(pair[0], pair[1]) != null) {
                throw new IllegalArgumentException(INVALID_OPTIONS);
            }
        }
        return switch (parts[0]) {
            case "simple" -> simpleTtl.isZero() ? DEFAULT : new Simple(simpleTtl);
            case "" -> new None();
            case "jwt" -> Jwt.fromOptions(options, durationParser);
            default -> throw new IllegalArgumentException(INVALID_OPTIONS);
        };
    }
}
