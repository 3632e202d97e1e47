package io.quorate.engine.service.v2;

import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.jersey.JerseyHandler;
import io.quorate.api.jersey.ResourceSet;
import io.quorate.engine.auth.CredentialCache;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.v2.auth.AccountStore;
import io.quorate.engine.service.v2.auth.AuthResource;
import io.quorate.engine.service.v2.auth.CertificateUserMapper;
import io.quorate.engine.service.v2.auth.V2Authorizer;
import io.quorate.engine.service.v2.cluster.MachinesResource;
import io.quorate.engine.service.v2.cluster.MembersResource;
import io.quorate.engine.service.v2.cluster.StatsResource;
import io.quorate.engine.service.v2.keys.KeyService;
import io.quorate.engine.service.v2.keys.KeysFastPath;
import io.quorate.engine.service.v2.keys.KeysResource;
import io.quorate.engine.service.v2.protocol.AuditFilter;
import io.quorate.engine.service.v2.protocol.FormParameters;
import io.quorate.engine.service.v2.protocol.JsonResponses;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.V2Backend;

import java.time.InstantSource;
import java.util.List;

/** Assembles the etcd v2 API: keys, members, statistics, users and roles. */
public final class V2Api {
    private static final String PATH = "/v2";

    private V2Api() {}

    /**
     * Creates the HTTP handler. The resources are loaded on the first request.
     *
     * @param node must outlive the handler
     * @param bcryptCost the cost factor for new password hashes
     * @param pipeline audits all requests and rate-limits key requests
     */
    public static JerseyHandler of(NodeApi node, Pipeline pipeline, int bcryptCost) {
        var backend = new V2Backend(node, pipeline, InstantSource.system());
        return of(backend, bcryptCost, new CertificateUserMapper(pipeline::certificateUser));
    }

    static JerseyHandler of(
            V2Backend backend, int bcryptCost, CertificateUserMapper certificateUsers) {
        return new JerseyHandler(
                PATH,
                // Reads would be stale, and python-etcd leaves a member only if the connection
                // fails.
                request ->
                        backend.isRefusingClients() && request.path().startsWith(KeyRequest.PREFIX),
                request -> bodyLimit(request, backend),
                () -> createResources(backend, bcryptCost, certificateUsers));
    }

    private static BufferedBody.Limit bodyLimit(HttpRequest request, V2Backend backend) {
        return request.path().startsWith(KeyRequest.PREFIX)
                ? FormParameters.bodyLimit(backend.maxRequestBytes())
                : JsonResponses.BODY_LIMIT;
    }

    private static ResourceSet createResources(
            V2Backend backend, int bcryptCost, CertificateUserMapper certificateUsers) {
        var responses = new JsonResponses(backend);
        var accounts = new AccountStore(backend);
        var passwords = new Passwords(bcryptCost);
        var authorizer =
                new V2Authorizer(
                        backend, accounts, new CredentialCache(passwords), certificateUsers);
        var keyService = new KeyService(backend, authorizer);
        var auditFilter = new AuditFilter(backend);
        return new ResourceSet(
                List.of(
                        KeysResource.class,
                        MembersResource.class,
                        MachinesResource.class,
                        StatsResource.class,
                        AuthResource.class),
                List.of(
                        new CleanPathFilter(),
                        new V2ExceptionMapper(backend, responses),
                        auditFilter),
                List.of(backend, responses, accounts, authorizer, passwords, keyService),
                new KeysFastPath(backend, keyService, auditFilter));
    }
}
