package io.quorate.engine.tokens;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.text.JsonReader;
import io.quorate.api.text.JsonWriter;
import io.quorate.api.text.LogFields;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.Result;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/**
 * JSON Web Tokens (SE-102, RFC 7519): every member with the key knows the user of a token, without
 * having heard of it. They carry the auth revision, which {@link Authentication} compares with that
 * of the user's credentials.
 */
final class JwtTokens implements Tokens {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.tokens");
    private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();
    private static final Base64.Decoder DECODER = Base64.getUrlDecoder();

    private static final int VERIFIED_MAX = 4096;

    /**
     * Claims of tokens whose signature was valid. A token is checked for every request and every
     * lease renewal, and verifying an ECDSA signature takes milliseconds.
     */
    private final Map<String, Map<?, ?>> verified = new ConcurrentHashMap<>();

    private final JwtKeys keys;
    private final Duration ttl;
    private final InstantSource wallClock;

    JwtTokens(JwtKeys keys, Duration ttl, InstantSource wallClock) {
        this.keys = keys;
        this.ttl = ttl;
        this.wallClock = wallClock;
    }

    @Override
    public String prefix() {
        return "";
    }

    @Override
    public void assigned(String user, String prefix, Result.Authenticated result, long notBefore) {
        // Nothing has to be known to check one.
    }

    @Override
    public String token(String user, String prefix, Result.Authenticated result) {
        if (!keys.canSign()) {
            throw EtcdError.VERIFY_ONLY.exception();
        }
        long end = wallClock.instant().plus(ttl).getEpochSecond();
        String head = "{\"alg\":\"" + keys.method().title + "\",\"typ\":\"JWT\"}";
        String claims =
                "{\"exp\":%d,\"revision\":%s,\"username\":%s}"
                        .formatted(
                                end,
                                Long.toUnsignedString(result.authRevision()),
                                JsonWriter.quote(user));
        String signed = encode(utf8(head)) + "." + encode(utf8(claims));
        return signed + "." + encode(keys.sign(utf8(signed)));
    }

    private static String encode(byte[] bytes) {
        return ENCODER.encodeToString(bytes);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public OptionalLong index(String token) {
        return OptionalLong.of(0);
    }

    @Override
    public Optional<Caller> caller(String token, long authRevision) {
        try {
            return Optional.of(caller(token));
        } catch (IllegalArgumentException e) {
            LOG.log(
                    WARNING,
                    "failed to parse a JWT token",
                    LogFields.of("error", String.valueOf(e.getMessage())));
            return Optional.empty();
        }
    }

    private Map<?, ?> verifiedClaims(String token) {
        Map<?, ?> known = verified.get(token);
        if (known != null) return known;
        String[] parts = token.split("\\.", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException(
                    "token is malformed: token contains an invalid number of segments");
        }
        Map<?, ?> head = json(parts[0]);
        if (!keys.method().title.equals(head.get("alg"))) {
            throw new IllegalArgumentException("invalid signing method");
        }
        byte[] signed = utf8(parts[0] + "." + parts[1]);
        if (!keys.isSignature(signed, DECODER.decode(parts[2]))) {
            throw new IllegalArgumentException("token signature is invalid");
        }
        Map<?, ?> claims = json(parts[1]);
        if (verified.size() >= VERIFIED_MAX) verified.clear();
        verified.put(token, claims);
        return claims;
    }

    private Caller caller(String token) {
        Map<?, ?> claims = verifiedClaims(token);
        long now = wallClock.instant().getEpochSecond();
        if (claims.get("exp") instanceof Double end && now >= end) {
            throw new IllegalArgumentException("token has invalid claims: token is expired");
        }
        if (claims.get("nbf") instanceof Double begin && now < begin) {
            throw new IllegalArgumentException("token has invalid claims: token is not valid yet");
        }
        if (!(claims.get("username") instanceof String user)) {
            throw new IllegalArgumentException("failed to obtain user claims from jwt token");
        }
        if (!(claims.get("revision") instanceof Double revision)) {
            throw new IllegalArgumentException("failed to obtain revision claims from jwt token");
        }
        return new Caller(user, revision.longValue());
    }

    private static Map<?, ?> json(String part) {
        String text = new String(DECODER.decode(part), StandardCharsets.UTF_8);
        try {
            if (JsonReader.parse(text) instanceof Map<?, ?> fields) {
                return fields;
            }
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("token is malformed: not JSON", e);
        }
        throw new IllegalArgumentException("token is malformed: not a JSON object");
    }

    @Override
    public void drop(String user) {
        // Its revision is old by then.
    }

    @Override
    public void dropAll() {
        // As above; and while auth is off nobody looks.
    }

    @Override
    public void purge() {
        // There is nothing to forget.
    }
}
