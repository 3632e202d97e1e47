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
 * Decides which client may do what over the v2 API.
 *
 * <pre>
 * auth of v3   auth of v2   admitted
 * off          off          everybody
 * off          on           users of v2 and guests, by their roles
 * on           off          users of v3 with the role root
 * on           on           users of v2 by their roles, users of v3 with the role root
 * </pre>
 *
 * In the last row only v2 users and roles that were created since v3 auth was enabled count. So no
 * client is admitted that v3 would reject, unless root has created a v2 user for it. Thread-safe.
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
     * @param password empty for a client that a certificate names
     */
    private record Credentials(String name, Optional<String> password) {
        /** Of a client that says something, but nothing that can be understood: it is no guest. */
        static final Credentials MALFORMED = new Credentials("", Optional.of(""));

        /** Hides the password. */
        @Override
        public String toString() {
            return "Login[name=" + name + "]";
        }
    }

    /**
     * Lets a client read or write a key.
     *
     * @return on whose behalf it does
     * @throws KeyException when it may not
     */
    public Caller authorizeKey(V2Call call, KeyRequest request, boolean writing) {
        return authorize(call, keyPermission(request.key(), writing, request.recursive()))
                .orElseThrow(() -> KeyException.request(RequestError.UNAUTHORIZED, INSUFFICIENT));
    }

    /** Whether the client of a request may read its key, also when the request is long over. */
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
     * Lets a client change members, users and roles, or see the latter.
     *
     * @return on whose behalf it does
     * @throws HttpStatusException when it may not
     */
    public Caller authorizeAdmin(ContainerRequestContext request) {
        return authorize(V2Call.of(request), roles -> roles.contains(V2Role.ROOT))
                .orElseThrow(() -> new HttpStatusException(401, INSUFFICIENT));
    }

    /**
     * Lets a client see what is no secret among those who may come in at all.
     *
     * @throws HttpStatusException when it may not
     */
    public void authorizeClusterRead(ContainerRequestContext request) {
        if (authorize(V2Call.of(request), roles -> true).isEmpty()) {
            throw new HttpStatusException(401, INSUFFICIENT);
        }
    }

    /** As below, and notes on the call which user it was. */
    private Optional<Caller> authorize(V2Call call, Predicate<List<V2Role>> permission) {
        Optional<Credentials> credentials = credentials(call);
        Optional<Caller> caller = authorize(credentials, permission);
        if (credentials.isPresent()) {
            // Where everybody may come in, nobody has looked at the password.
            boolean verified = accounts.enabled() || member.node().state().auth().enabled();
            call.identify(credentials.get().name, verified && caller.isPresent());
        }
        return caller;
    }

    /**
     * @param credentials empty for a client that does not say who it is
     * @param permission whether these roles of the v2 API suffice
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

    /** Empty for a client that does not say who it is. */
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

    /** The roles of a user of v2; empty for who is none, or has another password. */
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
