package io.quorate.engine.service.v2;

import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.jersey.JerseyHandler;
import io.quorate.api.jersey.ResourceSet;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.Node;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.v2.auth.AccountStore;
import io.quorate.engine.service.v2.auth.AuthResource;
import io.quorate.engine.service.v2.auth.CertificateUserMapper;
import io.quorate.engine.service.v2.auth.CredentialCache;
import io.quorate.engine.service.v2.auth.V2Authorizer;
import io.quorate.engine.service.v2.cluster.MachinesResource;
import io.quorate.engine.service.v2.cluster.MembersResource;
import io.quorate.engine.service.v2.cluster.StatsResource;
import io.quorate.engine.service.v2.keys.KeyRateLimiter;
import io.quorate.engine.service.v2.keys.KeyService;
import io.quorate.engine.service.v2.keys.KeysFastPath;
import io.quorate.engine.service.v2.keys.KeysResource;
import io.quorate.engine.service.v2.protocol.AuditFilter;
import io.quorate.engine.service.v2.protocol.FormParameters;
import io.quorate.engine.service.v2.protocol.JsonResponses;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LocalMember;

import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Assembles the etcd v2 API: keys, members, statistics, users and roles. */
public final class V2Api {
    private static final String PATH = "/v2";

    private V2Api() {}

    /**
     * Creates the HTTP handler. The resources are loaded on the first request.
     *
     * @param node must outlive the handler
     * @param bcryptCost the cost factor for new password hashes
     * @param certificateUser maps a client certificate to a user name, if it identifies one
     * @param policies audits all requests and rate-limits key requests
     */
    public static JerseyHandler of(
            Node node,
            int bcryptCost,
            Function<X509Certificate, Optional<String>> certificateUser,
            RequestPolicies policies) {
        var member = new LocalMember(node, InstantSource.system());
        return of(member, bcryptCost, new CertificateUserMapper(certificateUser), policies);
    }

    static JerseyHandler of(
            LocalMember member,
            int bcryptCost,
            CertificateUserMapper certificateUsers,
            RequestPolicies policies) {
        return new JerseyHandler(
                PATH,
                request -> bodyLimit(request, member),
                () -> createResources(member, bcryptCost, certificateUsers, policies));
    }

    private static BufferedBody.Limit bodyLimit(HttpRequest request, LocalMember member) {
        return request.path().startsWith(KeyRequest.PREFIX)
                ? FormParameters.bodyLimit(member.node().maxRequestBytes())
                : JsonResponses.BODY_LIMIT;
    }

    private static ResourceSet createResources(
            LocalMember member,
            int bcryptCost,
            CertificateUserMapper certificateUsers,
            RequestPolicies policies) {
        var responses = new JsonResponses(member);
        var accounts = new AccountStore(member);
        var passwords = new Passwords(bcryptCost);
        var authorizer =
                new V2Authorizer(
                        member, accounts, new CredentialCache(passwords), certificateUsers);
        var keyService =
                new KeyService(member, authorizer, new KeyRateLimiter(policies.limits(), member));
        var auditFilter = policies.audit().map(trail -> new AuditFilter(trail, member));
        List<Object> providers = new ArrayList<>();
        providers.add(new CleanPathFilter());
        providers.add(new V2ExceptionMapper(member, responses));
        auditFilter.ifPresent(providers::add);
        return new ResourceSet(
                List.of(
                        KeysResource.class,
                        MembersResource.class,
                        MachinesResource.class,
                        StatsResource.class,
                        AuthResource.class),
                providers,
                List.of(member, responses, accounts, authorizer, passwords, keyService),
                new KeysFastPath(member, keyService, auditFilter));
    }
}
