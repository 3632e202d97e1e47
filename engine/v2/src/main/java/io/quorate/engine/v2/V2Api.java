package io.quorate.engine.v2;

import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.rest.Resources;
import io.quorate.api.rest.RestCalls;
import io.quorate.engine.calls.Oversight;
import io.quorate.engine.node.Node;
import io.quorate.engine.tokens.Passwords;

import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** etcd's v2 API: the keys, members, statistics, users and roles. */
public final class V2Api {
    private static final String PATH = "/v2";

    private V2Api() {}

    /**
     * All of it, for the connections of a listener. Its classes are loaded with the first request.
     *
     * @param node outlives it
     * @param bcryptCost of passwords that are set
     * @param certificateUser the user whom a client's certificate names; empty where it names
     *     nobody
     * @param oversight is told of calls, and limits those about keys
     */
    public static HttpCalls of(
            Node node,
            int bcryptCost,
            Function<X509Certificate, Optional<String>> certificateUser,
            Oversight oversight) {
        var replica = new Replica(node, InstantSource.system());
        return of(replica, bcryptCost, new ClientNames(certificateUser), oversight);
    }

    static HttpCalls of(Replica replica, int bcryptCost, ClientNames names, Oversight oversight) {
        return new RestCalls(
                PATH,
                Parameters.FORM_BYTES_MAX,
                () -> resources(replica, bcryptCost, names, oversight));
    }

    private static Resources resources(
            Replica replica, int bcryptCost, ClientNames names, Oversight oversight) {
        var answers = new Answers(replica);
        var accounts = new Accounts(replica);
        var passwords = new Passwords(bcryptCost);
        var access = new Access(replica, accounts, new PasswordMemory(passwords), names);
        var keys = new Keys(replica, access, new KeyLimits(oversight.limits(), replica));
        var audit = oversight.audit().map(trail -> new AuditedRequests(trail, replica));
        List<Object> providers = new ArrayList<>();
        providers.add(new NoNegotiation());
        providers.add(new CleanPaths());
        providers.add(new Failures(replica, answers));
        audit.ifPresent(providers::add);
        return new Resources(
                List.of(
                        KeysResource.class,
                        MembersResource.class,
                        MachinesResource.class,
                        StatsResource.class,
                        AuthResource.class),
                providers,
                List.of(replica, answers, accounts, access, passwords, keys),
                new KeyShortcut(replica, keys, audit));
    }
}
