package io.quorate.engine.auth;

import static java.lang.System.Logger.Level.WARNING;

import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.PlatformThreadPool;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Identity;

import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * JSON Web Tokens (RFC 7519), which any member with the key can verify without shared state. A
 * token carries the auth revision, which {@link Authentication} compares with that of the user's
 * credentials. The claim {@code jti}, which etcd neither writes nor reads, is the log index of the
 * login. It keeps apart the logins of one second, so that a logout revokes only one.
 *
 * <p>The claim {@code restored} is the time of the cluster's last restore, or 0. A token is valid
 * only while that matches, so it works neither after a restore nor in a restored copy.
 *
 * <p>The token of an external user has its identity in the claim {@code external}. Its other claims
 * are those of an anonymous caller, so that etcd cannot mistake it for the token of a local user.
 */
final class JwtTokenProvider implements TokenProvider {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.auth");

    /** The heap that a cached token retains, apart from its text and that of its claims. */
    private static final int ENTRY_BYTES = 512;

    /** Enough for a log index and for a UUID. */
    private static final int MAX_JTI_CHARS = 40;

    /**
     * Claims of tokens whose signature was valid. A token is checked for every request and every
     * lease renewal, and verifying an ECDSA signature takes milliseconds.
     */
    private final Map<String, Map<?, ?>> claimsCache = new ConcurrentHashMap<>();

    private final AtomicLong cachedBytes = new AtomicLong();
    private final long maxBytes;

    /** Verification can take milliseconds, and anyone can send a burst of invalid tokens. */
    private final PlatformThreadPool verifiers =
            new PlatformThreadPool("jwt", PlatformThreadPool.halfOfCpus());

    private final JwtKeys keys;
    private final Duration ttl;
    private final InstantSource wallClock;
    private final LongSupplier restoredAtMillis;

    JwtTokenProvider(
            JwtKeys keys,
            Duration ttl,
            long maxBytes,
            InstantSource wallClock,
            LongSupplier restoredAtMillis) {
        this.maxBytes = maxBytes;
        this.keys = keys;
        this.ttl = ttl;
        this.wallClock = wallClock;
        this.restoredAtMillis = restoredAtMillis;
    }

    @Override
    public String newPrefix() {
        return "";
    }

    @Override
    public void register(String user, String prefix, Result.Authenticated result, long notBefore) {
        // Verification needs no stored state.
    }

    @Override
    public String issue(String user, String prefix, Result.Authenticated result) {
        long expiry = wallClock.instant().plus(ttl).getEpochSecond();
        JsonWriter claims = beginClaims(expiry, result);
        claims.name("revision").unsigned(result.authRevision()).name("username").value(user);
        return sign(claims.endObject());
    }

    @Override
    public String issue(ExternalSession session, String prefix, Result.Authenticated result) {
        long expiry = Math.min(session.expiry(), wallClock.instant().plus(ttl).getEpochSecond());
        JsonWriter claims = beginClaims(expiry, result);
        claims.name("revision").unsigned(0).name("username").value("");
        claims.name("external").beginObject().name("user").value(session.user());
        claims.name("revision").unsigned(result.authRevision()).name("roles").beginArray();
        for (String role : session.roles()) claims.value(role);
        return sign(claims.endArray().endObject().endObject());
    }

    private JsonWriter beginClaims(long expiry, Result.Authenticated result) {
        JsonWriter claims = JsonWriter.goCompatible().beginObject().name("exp").value(expiry);
        claims.name("jti").value(Long.toString(result.index()));
        return claims.name("restored").value(restoredAtMillis.getAsLong());
    }

    private String sign(JsonWriter claims) {
        if (!keys.canSign()) throw EtcdError.VERIFY_ONLY.exception();
        return keys.sign(new Payload(claims.toString())).serialize();
    }

    @Override
    public boolean hasOwnFormat(String token) {
        // No plugin gets a longer token, so its unverified payload need not be parsed.
        if (token.length() > Credentials.MAX_LENGTH || claimsCache.containsKey(token)) return true;
        try {
            Map<?, ?> claims = parse(token).getPayload().toJSONObject();
            return claims != null
                    && claims.containsKey("username")
                    && claims.containsKey("revision");
        } catch (RuntimeException malformed) {
            return false;
        }
    }

    @Override
    public OptionalLong requiredIndex(String token) {
        return OptionalLong.of(0);
    }

    @Override
    public Optional<Caller> resolveCaller(String token, long authRevision) {
        try {
            return Optional.of(verifyAndGetCaller(token));
        } catch (IllegalArgumentException e) {
            LOG.log(
                    WARNING,
                    "failed to parse a JWT token",
                    LogFields.of("error", String.valueOf(e.getMessage())));
            return Optional.empty();
        }
    }

    @Override
    public long sessionExpiry(String token) {
        return verifiedClaims(token).get("exp") instanceof Number expiry
                ? expiry.longValue()
                : Long.MAX_VALUE;
    }

    private Map<?, ?> verifiedClaims(String token) {
        Map<?, ?> cachedClaims = claimsCache.get(token);
        if (cachedClaims != null) return cachedClaims;
        JWSObject jws = parse(token);
        if (!jws.getHeader().getAlgorithm().equals(keys.algorithm())) {
            throw new IllegalArgumentException("invalid signing method");
        }
        return verifiers.call(() -> verifyAndCache(token, jws));
    }

    private Map<?, ?> verifyAndCache(String token, JWSObject jws) {
        // All concurrent requests of a client that has a new token miss the cache and queue up.
        Map<?, ?> cachedClaims = claimsCache.get(token);
        if (cachedClaims != null) return cachedClaims;
        if (!keys.verify(jws)) throw new IllegalArgumentException("token signature is invalid");
        Map<?, ?> claims = jws.getPayload().toJSONObject();
        if (claims == null) {
            throw new IllegalArgumentException("token is malformed: not a JSON object");
        }
        if (cachedBytes.addAndGet(cachedSize(token, claims)) > maxBytes) {
            claimsCache.clear();
            cachedBytes.set(0);
        }
        claimsCache.put(token, claims);
        return claims;
    }

    private static long cachedSize(String token, Map<?, ?> claims) {
        long bytes = ENTRY_BYTES + 2L * token.length();
        return claims.get("external") instanceof Map<?, ?> external
                        && external.get("roles") instanceof List<?> roles
                ? bytes + ENTRY_BYTES + 64L * roles.size()
                : bytes;
    }

    private Caller verifyAndGetCaller(String token) {
        Map<?, ?> claims = verifiedClaims(token);
        long now = wallClock.instant().getEpochSecond();
        if (claims.get("exp") instanceof Number expiry && now >= expiry.doubleValue()) {
            throw new IllegalArgumentException("token has invalid claims: token is expired");
        }
        if (claims.get("nbf") instanceof Number notBefore && now < notBefore.doubleValue()) {
            throw new IllegalArgumentException("token has invalid claims: token is not valid yet");
        }
        if (isFromOtherHistory(claims, now)) {
            throw new IllegalArgumentException(
                    "token has invalid claims: token is from before a restore, or from a restored copy of the cluster");
        }
        if (!(claims.get("username") instanceof String user)) {
            throw new IllegalArgumentException("failed to obtain user claims from jwt token");
        }
        if (!(claims.get("revision") instanceof Number revision)) {
            throw new IllegalArgumentException("failed to obtain revision claims from jwt token");
        }
        return user.isEmpty() && claims.get("external") instanceof Map<?, ?> external
                ? externalCaller(external)
                : new Caller(user, revision.longValue());
    }

    /** Tokens of etcd and of other signers lack the claim, so their time of issue decides. */
    private boolean isFromOtherHistory(Map<?, ?> claims, long now) {
        long restoredAt = restoredAtMillis.getAsLong();
        if (claims.get("restored") instanceof Number claimed) {
            return claimed.longValue() != restoredAt;
        }
        long restoreSecond = Math.floorDiv(restoredAt, 1000);
        // A restore with a fast clock must not lock these tokens out.
        if (restoredAt == 0 || restoreSecond > now) return false;
        if (claims.get("iat") instanceof Number issued) return issued.doubleValue() < restoreSecond;
        return claims.get("exp") instanceof Number expiry
                && expiry.doubleValue() - ttl.toSeconds() < restoreSecond;
    }

    private static Caller externalCaller(Map<?, ?> claim) {
        if (claim.get("user") instanceof String user
                && claim.get("revision") instanceof Number revision
                && claim.get("roles") instanceof List<?> roles
                && !roles.isEmpty()
                && roles.size() <= Identity.MAX_ROLES
                && roles.stream().allMatch(String.class::isInstance)) {
            return new Caller(
                    user, revision.longValue(), roles.stream().map(String.class::cast).toList());
        }
        throw new IllegalArgumentException("failed to obtain external claims from jwt token");
    }

    private static JWSObject parse(String token) {
        String[] segments = token.split("\\.", -1);
        if (segments.length != 3) {
            throw new IllegalArgumentException(
                    "token is malformed: token contains an invalid number of segments");
        }
        try {
            // etcd requires strict base64url.
            for (String segment : segments) Base64.getUrlDecoder().decode(segment);
            return JWSObject.parse(token);
        } catch (ParseException | RuntimeException e) {
            // The header is unauthenticated input: any failure to parse it rejects the token.
            throw new IllegalArgumentException("token is malformed: invalid JWS", e);
        }
    }

    @Override
    public Optional<TokenId> idOf(String token) {
        Map<?, ?> claims = verifiedClaims(token);
        // The log starts again after a restore, so its index alone is not unique.
        return claims.get("jti") instanceof String id
                        && id.length() <= MAX_JTI_CHARS
                        && claims.get("exp") instanceof Number expiry
                ? Optional.of(new TokenId(expiry.longValue() + "/" + id, expiry.longValue()))
                : Optional.empty();
    }

    @Override
    public void invalidate(String user) {
        // The token's auth revision is already stale.
    }

    @Override
    public void invalidateAll() {
        // The tokens' auth revisions are already stale, and tokens are ignored while auth is
        // disabled.
    }

    @Override
    public void purgeExpired() {
        // There is no stored state to purge.
    }
}
