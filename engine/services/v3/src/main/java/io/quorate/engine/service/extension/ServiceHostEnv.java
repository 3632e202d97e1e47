package io.quorate.engine.service.extension;

import io.grpc.ServerServiceDefinition;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.service.pipeline.Pipeline;

import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

import javax.net.ssl.SSLContext;

/**
 * The server facilities available to the {@link ServiceHost}.
 *
 * @param urls the URLs to listen on
 * @param tls the context of the client listeners; present if a URL uses TLS
 * @param isRevoked tests whether the certificates of an open connection have been revoked
 * @param reusePort whether to set {@code SO_REUSEPORT}
 * @param maxConnections the connections per URL that the file descriptor limit allows
 * @param maxMessageBytes the maximum size of a request or response
 * @param timeout the limit for each invocation of a plugin
 * @param origins the settings that restrict requests from browsers
 * @param v3Services the v3 API, behind the pipeline
 * @param pipeline authenticates and audits the plugins' own methods
 * @param ready connections wait until this completes, because the auth state may be stale before
 */
public record ServiceHostEnv(
        List<MemberUrl> urls,
        Optional<SSLContext> tls,
        Predicate<Certificate[]> isRevoked,
        boolean reusePort,
        int maxConnections,
        int maxMessageBytes,
        Duration timeout,
        Origins origins,
        List<ServerServiceDefinition> v3Services,
        Pipeline pipeline,
        MemoryBudget memory,
        CompletableFuture<Void> ready) {
    /**
     * The settings that restrict requests from browsers.
     *
     * @param cors the values of {@code --cors}
     * @param hostAllowlist the values of {@code --host-whitelist}
     * @param hostNames the configured names of the member
     */
    public record Origins(Set<String> cors, Set<String> hostAllowlist, Set<String> hostNames) {}
}
