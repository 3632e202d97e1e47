package io.quorate.engine.v2;

import io.quorate.engine.state.AuthState;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.EtcdException;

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
final class Access {
    private static final String INSUFFICIENT = "Insufficient credentials";
    private static final String BASIC = "Basic ";

    private final Replica replica;
    private final Accounts accounts;
    private final PasswordMemory passwords;
    private final ClientNames names;

    Access(Replica replica, Accounts accounts, PasswordMemory passwords, ClientNames names) {
        this.replica = replica;
        this.accounts = accounts;
        this.passwords = passwords;
        this.names = names;
    }

    /**
     * @param password empty for a client that a certificate names
     */
    private record Login(String name, Optional<String> password) {
        /** Of a client that says something, but nothing that can be understood: it is no guest. */
        static final Login UNREADABLE = new Login("", Optional.of(""));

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
     * @throws KeyFailure when it may not
     */
    Caller toKey(Call call, KeyRequest asked, boolean writing) {
        return admit(call, right(asked.key(), writing, asked.recursive()))
                .orElseThrow(() -> KeyFailure.request(RequestError.UNAUTHORIZED, INSUFFICIENT));
    }

    /** Whether the client of a request may read its key, also when the request is long over. */
    BooleanSupplier whileOpen(Call call, KeyRequest asked) {
        Optional<Login> login = login(call);
        Predicate<List<Role>> right = right(asked.key(), false, asked.recursive());
        return () -> admit(login, right).isPresent();
    }

    private static Predicate<List<Role>> right(String key, boolean writing, boolean recursive) {
        return roles -> roles.stream().anyMatch(role -> role.allows(key, writing, recursive));
    }

    /**
     * Lets a client change members, users and roles, or see the latter.
     *
     * @return on whose behalf it does
     * @throws MessageFailure when it may not
     */
    Caller toAll(ContainerRequestContext request) {
        return admit(Call.of(request), roles -> roles.contains(Role.ROOT))
                .orElseThrow(() -> new MessageFailure(401, INSUFFICIENT));
    }

    /**
     * Lets a client see what is no secret among those who may come in at all.
     *
     * @throws MessageFailure when it may not
     */
    void toCluster(ContainerRequestContext request) {
        if (admit(Call.of(request), roles -> true).isEmpty()) {
            throw new MessageFailure(401, INSUFFICIENT);
        }
    }

    /** As below, and notes on the call which user it was. */
    private Optional<Caller> admit(Call call, Predicate<List<Role>> right) {
        Optional<Login> login = login(call);
        Optional<Caller> caller = admit(login, right);
        if (login.isPresent()) {
            // Where everybody may come in, nobody has looked at the password.
            boolean checked = accounts.enabled() || replica.node().state().auth().enabled();
            call.identify(login.get().name, checked && caller.isPresent());
        }
        return caller;
    }

    /**
     * @param login empty for a client that does not say who it is
     * @param right whether these roles of the v2 API suffice
     */
    private Optional<Caller> admit(Optional<Login> login, Predicate<List<Role>> right) {
        AuthState v3 = replica.node().state().auth();
        boolean v2 = accounts.enabled();
        if (!v2 && !v3.enabled()) {
            return Optional.of(Caller.NOBODY);
        }
        if (v2) {
            boolean guest = login.isEmpty() && !v3.enabled();
            Optional<List<Role>> roles =
                    guest ? Optional.of(accounts.guest()) : login.flatMap(this::roles);
            if (roles.filter(right).isPresent()) {
                return Optional.of(v3.root());
            }
        }
        return login.filter(user -> isRoot(v3, user))
                .map(user -> new Caller(user.name, v3.revision()));
    }

    /** Empty for a client that does not say who it is. */
    private Optional<Login> login(Call call) {
        String header = call.head().header("authorization");
        return header.isEmpty()
                ? names.of(call).map(name -> new Login(name, Optional.empty()))
                : Optional.of(login(header));
    }

    private static Login login(String header) {
        if (!header.startsWith(BASIC)) {
            return Login.UNREADABLE;
        }
        try {
            byte[] pair = Base64.getDecoder().decode(header.substring(BASIC.length()));
            String text = new String(pair, StandardCharsets.UTF_8);
            int colon = text.indexOf(':');
            return colon < 0
                    ? Login.UNREADABLE
                    : new Login(text.substring(0, colon), Optional.of(text.substring(colon + 1)));
        } catch (IllegalArgumentException e) {
            return Login.UNREADABLE;
        }
    }

    /** The roles of a user of v2; empty for who is none, or has another password. */
    private Optional<List<Role>> roles(Login login) {
        return accounts.activeUser(login.name)
                .filter(user -> shows(login, user.hash().getBytes(StandardCharsets.US_ASCII)))
                .map(accounts::activeRoles);
    }

    private boolean isRoot(AuthState v3, Login login) {
        try {
            v3.requireRoot(new Caller(login.name, v3.revision()));
            return v3.enabled()
                    && (login.password.isEmpty() || shows(login, v3.passwordHash(login.name)));
        } catch (EtcdException refused) {
            return false;
        }
    }

    private boolean shows(Login login, byte[] hash) {
        return login.password.isEmpty() || passwords.match(login.password.get(), hash);
    }
}
