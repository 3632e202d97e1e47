package io.quorate.plugin.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;

import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.text.ParseException;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Verifies ID tokens (OpenID Connect Core 1.0, section 3.1.3.7) and JWT access tokens (RFC 9068).
 * Thread-safe.
 *
 * <p>A client that can send only a user name and password sends the token as the password. The name
 * is ignored. The plugin abstains from anything that is not a signed JWT of its issuer.
 */
final class OidcAuthenticator implements Authenticator {
    private static final List<String> TIME_CLAIMS = List.of("exp", "nbf", "iat");
    private static final long MAX_EPOCH_SECOND =
            Instant.parse("9999-12-31T23:59:59Z").getEpochSecond();

    private final OidcSettings settings;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();

    OidcAuthenticator(OidcSettings settings, LongSupplier nanoTime) {
        this.settings = settings;
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(
                        JOSEObjectType.JWT,
                        new JOSEObjectType("at+jwt"),
                        new JOSEObjectType("application/at+jwt"),
                        null));
        processor.setJWSKeySelector(
                new JWSVerificationKeySelector<>(
                        settings.algorithms(), new IssuerKeys(settings, nanoTime)));
        processor.setJWTClaimsSetVerifier(
                new DefaultJWTClaimsVerifier<>(
                        settings.audience(),
                        new JWTClaimsSet.Builder().issuer(settings.issuer()).build(),
                        Set.of("exp")));
    }

    @Override
    public Decision authenticate(Credentials credentials) throws IOException {
        SignedJWT token =
                parseIfOfIssuer(
                        switch (credentials) {
                            case Credentials.Password password -> password.password();
                            case Credentials.BearerToken(String text) -> text;
                        });
        if (token == null) return new Decision.Abstain();
        try {
            JWTClaimsSet claims = processor.process(token, null);
            requirePlausibleTimes(token.getPayload().toJSONObject());
            return decide(claims);
        } catch (KeySourceException e) {
            throw new IOException(e.getMessage(), e);
        } catch (BadJOSEException | JOSEException e) {
            return new Decision.Reject(String.valueOf(e.getMessage()));
        }
    }

    /** Checks the time claims as the issuer wrote them, in seconds. */
    private static void requirePlausibleTimes(Map<String, Object> payload) throws BadJOSEException {
        for (String name : TIME_CLAIMS) {
            if (payload.get(name) instanceof Number seconds
                    && (seconds.doubleValue() < 0 || seconds.longValue() > MAX_EPOCH_SECOND)) {
                throw new BadJOSEException(
                        "the claim " + name + " is not in the years 1970 to 9999");
            }
        }
    }

    private @Nullable SignedJWT parseIfOfIssuer(String text) {
        try {
            SignedJWT token = SignedJWT.parse(text);
            return settings.issuer().equals(token.getJWTClaimsSet().getIssuer()) ? token : null;
        } catch (ParseException | RuntimeException malformed) {
            return null;
        }
    }

    private Decision decide(JWTClaimsSet claims) {
        // Nimbus tolerates a minute of clock skew, which suits "nbf". The server ends the session
        // exactly at "exp".
        Optional<Instant> expiry =
                Optional.ofNullable(claims.getExpirationTime()).map(Date::toInstant);
        if (expiry.filter(Instant.now()::isBefore).isEmpty()) {
            return new Decision.Reject("the token has expired");
        }
        if (!(claim(claims, settings.userClaim()) instanceof String user)) {
            return new Decision.Reject("the token has no string claim " + settings.userClaim());
        }
        Object emailVerified = claims.getClaim("email_verified");
        if (settings.userClaim().equals("email")
                && emailVerified != null
                && !emailVerified.toString().equals("true")) {
            return new Decision.Reject("the email address is not verified");
        }
        List<String> groups =
                switch (claim(claims, settings.groupsClaim())) {
                    case String group -> List.of(group);
                    case List<?> values ->
                            values.stream()
                                    .filter(String.class::isInstance)
                                    .map(String.class::cast)
                                    .toList();
                    case null, default -> List.of();
                };
        return settings.roles().decide(user, groups, expiry);
    }

    /** Returns the claim with a name, or else the nested claim at that dot-separated path. */
    private static @Nullable Object claim(JWTClaimsSet claims, String name) {
        if (claims.getClaims().containsKey(name)) return claims.getClaim(name);
        Object value = claims.getClaims();
        for (String key : name.split("\\.", -1)) {
            value = value instanceof Map<?, ?> object ? object.get(key) : null;
        }
        return value;
    }
}
