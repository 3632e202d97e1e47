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
                        new JOSEObjectType("application/jwt"),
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
            requireAuthorizedParty(token, claims);
            return decide(claims);
        } catch (KeySourceException e) {
            throw new IOException(e.getMessage(), e);
        } catch (BadJOSEException | JOSEException e) {
            return new Decision.Reject(String.valueOf(e.getMessage()));
        }
    }

    /**
     * An ID token that was issued to another client can name this one as a further audience. In an
     * access token, another client is normal.
     */
    private void requireAuthorizedParty(SignedJWT token, JWTClaimsSet claims)
            throws BadJOSEException {
        Object party = claims.getClaim("azp");
        boolean isAccessToken =
                String.valueOf(token.getHeader().getType()).matches("(?i)(application/)?at\\+jwt");
        if (claims.getAudience().size() > 1
                && party != null
                && !party.equals(settings.audience())
                && !isAccessToken) {
            throw new BadJOSEException(
                    "the token has several audiences, and its azp claim names another client; request it for this audience alone");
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
        if (claim(claims, settings.groupsClaim()) == null
                && (claim(claims, "_claim_names." + settings.groupsClaim()) != null
                        || Boolean.TRUE.equals(claims.getClaim("hasgroups")))) {
            return new Decision.Reject(
                    "the issuer has omitted the groups, because the user has too many; let it send only the groups that are assigned to the application");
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

    private static @Nullable Object claim(JWTClaimsSet claims, String path) {
        return find(claims.getClaims(), path);
    }

    /** Follows a dot-separated path whose keys may contain dots. The longest key is tried first. */
    private static @Nullable Object find(Map<?, ?> object, String path) {
        Object value = object.get(path);
        for (int dot = path.lastIndexOf('.');
                value == null && dot > 0;
                dot = path.lastIndexOf('.', dot - 1)) {
            if (object.get(path.substring(0, dot)) instanceof Map<?, ?> nested) {
                value = find(nested, path.substring(dot + 1));
            }
        }
        return value;
    }
}
