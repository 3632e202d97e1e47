package io.quorate.spring;

import io.quorate.api.client.connection.ClientConfig;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.util.Assert;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;

/**
 * The properties of the starter. IDEs show these descriptions as plain text.
 *
 * @param endpoints Client URLs of a remote cluster. Excludes quorate.member.
 * @param member Flags of an embedded member, without leading dashes. Excludes quorate.endpoints.
 * @param username User, if the cluster has authentication enabled.
 * @param password Password of the user.
 * @param sslBundle Name of the SSL bundle for the connections to a remote cluster.
 * @param namespace Prefix that the client adds to every key, lock and election.
 * @param sessionTtl How long locks, elections and registrations outlive a crash.
 * @param connectTimeout Timeout for each step of connecting to an endpoint.
 * @param callTimeout Timeout of each request, including its retries. Zero means none.
 * @param retryTimeout How long after its first failure a request is still retried.
 */
@ConfigurationProperties(prefix = "quorate", ignoreUnknownFields = false)
record QuorateProperties(
        @DefaultValue List<String> endpoints,
        @DefaultValue Map<String, List<String>> member,
        @Nullable String username,
        @Nullable String password,
        @Nullable String sslBundle,
        @DefaultValue("") String namespace,
        @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration sessionTtl,
        @DefaultValue("5s") Duration connectTimeout,
        @DefaultValue("0s") Duration callTimeout,
        @DefaultValue("15s") Duration retryTimeout) {

    QuorateProperties {
        Assert.isTrue(
                member.isEmpty() || (endpoints.isEmpty() && sslBundle == null),
                "quorate.member.* embeds a member, but quorate.endpoints and quorate.ssl-bundle are for a remote cluster; remove one of the two groups");
        Assert.isTrue(
                sslBundle == null || endpoints.stream().noneMatch(url -> url.startsWith("http:")),
                "quorate.ssl-bundle has no effect on an http endpoint; use https in quorate.endpoints");
        Assert.isTrue(
                (username == null) == (password == null),
                "quorate.username and quorate.password belong together; set both or neither");
    }

    /** Returns the settings that a remote and an in-process client share. */
    ClientConfig.Builder clientConfig() {
        ClientConfig.Builder config = ClientConfig.builder().namespace(namespace);
        if (username != null && password != null) config.credentials(username, password);
        return config.sessionTtl(sessionTtl)
                .connectTimeout(connectTimeout)
                .callTimeout(callTimeout)
                .retryTimeout(retryTimeout);
    }

    /** Omits the password and the flags, which may contain secrets. */
    @Override
    public String toString() {
        return "QuorateProperties" + endpoints;
    }
}
