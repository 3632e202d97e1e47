package io.quorate.engine.service.v2.auth;

import io.quorate.engine.auth.CredentialCache;
import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.RequestError;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;

import jakarta.ws.rs.container.ContainerRequestContext;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Authorizes v2 API requests. Thread-safe.
 *
 * <pre>
 * v3 auth   v2 auth   authorized clients
 * off       off       everyone
 * off       on        v2 users and guests, according to their roles
 * on        off       v3 users with the root role
 * on        on        v2 users according to their roles, and v3 users with the root role
 * </pre>
 *
 * <p>In the last case, only v2 users and roles created after v3 auth was enabled are valid. A
 * client that v3 would reject is therefore authorized only if root has created a v2 user for it.
 */
public final class V2Authorizer {
    private static final String INSUFFICIENT_CREDENTIALS = "Insufficient credentials";
    private static final String BASIC_PREFIX = "Basic ";

    private final V2Backend backend;
    private final AccountStore accounts;
    private final CredentialCache credentialCache;
    private final CertificateUserMapper certificateUserMapper;

    public V2Authorizer(
            V2Backend backend,
            AccountStore accounts,
            CredentialCache credentialCache,
            CertificateUserMapper certificateUserMapper) {
        this.backend = backend;
        this.accounts = accounts;
        this.credentialCache = credentialCache;
        this.certificateUserMapper = certificateUserMapper;
    }

    /**
     * The credentials of a request.
     *
     * @param password empty for a client identified by its certificate
     */
    private record Credentials(String name, Optional<String> password) {
        /** Credentials that cannot be parsed. Such a client is not treated as a guest. */
        static final Credentials MALFORMED = new Credentials("", Optional.of(""));

        /** Omits the password. */
        @Override
        public String toString() {
            return "Credentials[name=" + name + "]";
        }
    }

    /**
     * Authorizes a read or write of a key.
     *
     * @return the caller on whose behalf to act
     * @throws KeyException if access is denied
     */
    public Caller authorizeKey(
            V2RequestContext requestContext, KeyRequest request, boolean isWrite) {
        return authorize(
                        requestContext,
                        keyPermissionCheck(request.key(), isWrite, request.recursive()))
                .orElseThrow(() ->
                        KeyException.ofRequestError(
                                RequestError.UNAUTHORIZED, INSUFFICIENT_CREDENTIALS));
    }

    /**
     * Returns a check of whether the client may still read the key, for use during a long-lived
     * watch.
     */
    public BooleanSupplier watchPermissionCheck(
            V2RequestContext requestContext, KeyRequest request) {
        Optional<Credentials> credentials = credentials(requestContext);
        Predicate<Stream<V2Role>> permissionCheck =
                keyPermissionCheck(request.key(), false, request.recursive());
        return () -> authorize(credentials, permissionCheck).isPresent();
    }

    private static Predicate<Stream<V2Role>> keyPermissionCheck(
            String key, boolean isWrite, boolean recursive) {
        return roles -> roles.anyMatch(role -> role.allows(key, isWrite, recursive));
    }

    /**
     * Authorizes changing members, or reading or changing users and roles.
     *
     * @return the caller on whose behalf to act
     * @throws HttpStatusException if access is denied
     */
    public Caller authorizeAdmin(ContainerRequestContext request) {
        return authorize(V2RequestContext.of(request), roles -> roles.anyMatch(V2Role.ROOT::equals))
                .orElseThrow(() -> new HttpStatusException(401, INSUFFICIENT_CREDENTIALS));
    }

    /**
     * Authorizes reading cluster information, which requires no particular role.
     *
     * @throws HttpStatusException if access is denied
     */
    public void authorizeClusterRead(ContainerRequestContext request) {
        if (authorize(V2RequestContext.of(request), roles -> true).isEmpty()) {
            throw new HttpStatusException(401, INSUFFICIENT_CREDENTIALS);
        }
    }

    /** Authorizes a request and records its user for the audit log. */
    private Optional<Caller> authorize(
            V2RequestContext requestContext, Predicate<Stream<V2Role>> permissionCheck) {
        Optional<Credentials> credentials = credentials(requestContext);
        Optional<Caller> caller = authorize(credentials, permissionCheck);
        if (credentials.isPresent()) {
            // If auth is disabled, the password has not been verified.
            boolean isAuthEnabled = accounts.isEnabled() || backend.auth().state().enabled();
            requestContext.recordUser(credentials.get().name, isAuthEnabled && caller.isPresent());
        }
        return caller;
    }

    /**
     * Returns the caller to act as, or empty if access is denied.
     *
     * @param credentials empty for an anonymous client
     * @param permissionCheck whether the v2 roles grant the access
     */
    private Optional<Caller> authorize(
            Optional<Credentials> credentials, Predicate<Stream<V2Role>> permissionCheck) {
        AuthState v3Auth = backend.auth().state();
        boolean v2AuthEnabled = accounts.isEnabled();
        if (!v2AuthEnabled && !v3Auth.enabled()) {
            return Optional.of(Caller.ANONYMOUS);
        }
        if (v2AuthEnabled) {
            boolean isGuest = credentials.isEmpty() && !v3Auth.enabled();
            boolean isAllowed =
                    isGuest
                            ? accounts.testGuestRoles(permissionCheck)
                            : credentials
                                    .filter(user -> isAllowedV2User(user, permissionCheck))
                                    .isPresent();
            if (isAllowed) {
                return Optional.of(v3Auth.root());
            }
        }
        return credentials
                .filter(user -> isV3Root(v3Auth, user))
                .map(user -> new Caller(user.name, v3Auth.revision()));
    }

    /** Returns the credentials of a request; empty for an anonymous client. */
    private Optional<Credentials> credentials(V2RequestContext requestContext) {
        String header = requestContext.head().header("authorization");
        return header.isEmpty()
                ? certificateUserMapper
                        .userOf(requestContext)
                        .map(name -> new Credentials(name, Optional.empty()))
                : Optional.of(credentials(header));
    }

    private static Credentials credentials(String header) {
        if (!header.startsWith(BASIC_PREFIX)) {
            return Credentials.MALFORMED;
        }
        try {
            byte[] decodedBytes =
                    Base64.getDecoder().decode(header.substring(BASIC_PREFIX.length()));
            String text = new String(decodedBytes, StandardCharsets.UTF_8);
            int colonIndex = text.indexOf(':');
            return colonIndex < 0
                    ? Credentials.MALFORMED
                    : new Credentials(
                            text.substring(0, colonIndex),
                            Optional.of(text.substring(colonIndex + 1)));
        } catch (IllegalArgumentException e) {
            return Credentials.MALFORMED;
        }
    }

    /** Only the hash is held while the password is verified, because that may wait. */
    private boolean isAllowedV2User(
            Credentials credentials, Predicate<Stream<V2Role>> permissionCheck) {
        return accounts.activePasswordHash(credentials.name)
                .filter(hash ->
                        passwordMatches(credentials, hash.getBytes(StandardCharsets.US_ASCII)))
                .filter(hash -> accounts.testActiveRoles(credentials.name, hash, permissionCheck))
                .isPresent();
    }

    private boolean isV3Root(AuthState v3Auth, Credentials credentials) {
        try {
            v3Auth.requireRoot(new Caller(credentials.name, v3Auth.revision()));
            return v3Auth.enabled()
                    && (credentials.password.isEmpty()
                            || passwordMatches(credentials, v3Auth.passwordHash(credentials.name)));
        } catch (EtcdException e) {
            return false;
        }
    }

    private boolean passwordMatches(Credentials credentials, byte[] hash) {
        try {
            return credentials.password.isEmpty()
                    || credentialCache.matches(credentials.password.get(), hash);
        } catch (EtcdException overloaded) {
            throw KeyException.ofRequestError(RequestError.RAFT, overloaded.error().message());
        }
    }
}
