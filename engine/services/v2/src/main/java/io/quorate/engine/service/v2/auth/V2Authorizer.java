package io.quorate.engine.service.v2.auth;

import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LocalMember;
import io.quorate.engine.service.v2.protocol.RequestError;
import io.quorate.engine.service.v2.protocol.V2Call;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;

import jakarta.ws.rs.container.ContainerRequestContext;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Authorizes v2 API requests. Thread-safe.
 *
 * <pre>
 * v3 auth   v2 auth   admitted
 * off       off       everyone
 * off       on        v2 users and guests, according to their roles
 * on        off       v3 users with the root role
 * on        on        v2 users according to their roles, and v3 users with the root role
 * </pre>
 *
 * <p>In the last case, only v2 users and roles created after v3 auth was enabled are valid. A
 * client that v3 would reject is therefore admitted only if root has created a v2 user for it.
 */
public final class V2Authorizer {
    private static final String INSUFFICIENT = "Insufficient credentials";
    private static final String BASIC = "Basic ";

    private final LocalMember member;
    private final AccountStore accounts;
    private final CredentialCache passwords;
    private final CertificateUsers certificateUsers;

    public V2Authorizer(
            LocalMember member,
            AccountStore accounts,
            CredentialCache passwords,
            CertificateUsers certificateUsers) {
        this.member = member;
        this.accounts = accounts;
        this.passwords = passwords;
        this.certificateUsers = certificateUsers;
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
            return "Login[name=" + name + "]";
        }
    }

    /**
     * Authorizes a read or write of a key.
     *
     * @return the caller on whose behalf to act
     * @throws KeyException if access is denied
     */
    public Caller authorizeKey(V2Call call, KeyRequest request, boolean writing) {
        return authorize(call, keyPermission(request.key(), writing, request.recursive()))
                .orElseThrow(() -> KeyException.request(RequestError.UNAUTHORIZED, INSUFFICIENT));
    }

    /**
     * Returns a check of whether the client may still read the key, for use during a long-lived
     * watch.
     */
    public BooleanSupplier watchPermission(V2Call call, KeyRequest request) {
        Optional<Credentials> credentials = credentials(call);
        Predicate<List<V2Role>> permission =
                keyPermission(request.key(), false, request.recursive());
        return () -> authorize(credentials, permission).isPresent();
    }

    private static Predicate<List<V2Role>> keyPermission(
            String key, boolean writing, boolean recursive) {
        return roles -> roles.stream().anyMatch(role -> role.allows(key, writing, recursive));
    }

    /**
     * Authorizes changing members, or reading or changing users and roles.
     *
     * @return the caller on whose behalf to act
     * @throws HttpStatusException if access is denied
     */
    public Caller authorizeAdmin(ContainerRequestContext request) {
        return authorize(V2Call.of(request), roles -> roles.contains(V2Role.ROOT))
                .orElseThrow(() -> new HttpStatusException(401, INSUFFICIENT));
    }

    /**
     * Authorizes reading cluster information, which any admitted client may do.
     *
     * @throws HttpStatusException if access is denied
     */
    public void authorizeClusterRead(ContainerRequestContext request) {
        if (authorize(V2Call.of(request), roles -> true).isEmpty()) {
            throw new HttpStatusException(401, INSUFFICIENT);
        }
    }

    /** Authorizes a request and records its user for the audit log. */
    private Optional<Caller> authorize(V2Call call, Predicate<List<V2Role>> permission) {
        Optional<Credentials> credentials = credentials(call);
        Optional<Caller> caller = authorize(credentials, permission);
        if (credentials.isPresent()) {
            // If auth is disabled, the password has not been verified.
            boolean verified = accounts.enabled() || member.node().state().auth().enabled();
            call.identify(credentials.get().name, verified && caller.isPresent());
        }
        return caller;
    }

    /**
     * Returns the caller to act as, or empty if access is denied.
     *
     * @param credentials empty for an anonymous client
     * @param permission whether a list of v2 roles grants the access
     */
    private Optional<Caller> authorize(
            Optional<Credentials> credentials, Predicate<List<V2Role>> permission) {
        AuthState v3 = member.node().state().auth();
        boolean v2 = accounts.enabled();
        if (!v2 && !v3.enabled()) {
            return Optional.of(Caller.ANONYMOUS);
        }
        if (v2) {
            boolean guest = credentials.isEmpty() && !v3.enabled();
            Optional<List<V2Role>> roles =
                    guest ? Optional.of(accounts.guestRoles()) : credentials.flatMap(this::roles);
            if (roles.filter(permission).isPresent()) {
                return Optional.of(v3.root());
            }
        }
        return credentials
                .filter(user -> isRoot(v3, user))
                .map(user -> new Caller(user.name, v3.revision()));
    }

    /** Returns the credentials of a request; empty for an anonymous client. */
    private Optional<Credentials> credentials(V2Call call) {
        String header = call.head().header("authorization");
        return header.isEmpty()
                ? certificateUsers.of(call).map(name -> new Credentials(name, Optional.empty()))
                : Optional.of(credentials(header));
    }

    private static Credentials credentials(String header) {
        if (!header.startsWith(BASIC)) {
            return Credentials.MALFORMED;
        }
        try {
            byte[] pair = Base64.getDecoder().decode(header.substring(BASIC.length()));
            String text = new String(pair, StandardCharsets.UTF_8);
            int colon = text.indexOf(':');
            return colon < 0
                    ? Credentials.MALFORMED
                    : new Credentials(
                            text.substring(0, colon), Optional.of(text.substring(colon + 1)));
        } catch (IllegalArgumentException e) {
            return Credentials.MALFORMED;
        }
    }

    /** Returns the roles of a v2 user; empty if the user is unknown or the password is wrong. */
    private Optional<List<V2Role>> roles(Credentials credentials) {
        return accounts.activeUser(credentials.name)
                .filter(user ->
                        passwordMatches(
                                credentials, user.hash().getBytes(StandardCharsets.US_ASCII)))
                .map(accounts::activeRoles);
    }

    private boolean isRoot(AuthState v3, Credentials credentials) {
        try {
            v3.requireRoot(new Caller(credentials.name, v3.revision()));
            return v3.enabled()
                    && (credentials.password.isEmpty()
                            || passwordMatches(credentials, v3.passwordHash(credentials.name)));
        } catch (EtcdException rejected) {
            return false;
        }
    }

    private boolean passwordMatches(Credentials credentials, byte[] hash) {
        return credentials.password.isEmpty()
                || passwords.matches(credentials.password.get(), hash);
    }
}
