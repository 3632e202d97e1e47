package io.quorate.spring;

import io.grpc.Status;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.util.Assert;

import java.util.concurrent.TimeUnit;

/** Provides a remote {@link Client} unless there is another, and the beans that use the client. */
@AutoConfiguration(after = MemberAutoConfiguration.class)
@EnableConfigurationProperties(QuorateProperties.class)
final class QuorateAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    Client quorateClient(QuorateProperties properties, ObjectProvider<SslBundles> bundles) {
        Assert.state(
                properties.member().isEmpty(),
                "quorate.member.* is set, but the server cannot be loaded; add the dependency io.quorate:quorate-server, and run on Java 25 or later");
        Assert.state(
                !properties.endpoints().isEmpty(),
                "no cluster is configured; set quorate.endpoints for a remote cluster, or quorate.member.data-dir for an embedded member");
        ClientConfig.Builder config = properties.clientConfig().endpoints(properties.endpoints());
        String bundle = properties.sslBundle();
        if (bundle != null) config.tls(bundles.getObject().getBundle(bundle).createSslContext());
        return Client.connect(config.build());
    }

    /** Makes a linearizable read. As in {@code etcdctl}, the user needs no permission for it. */
    private static Status probe(Client client) {
        var read = RangeRequest.newBuilder().setKey(Keys.of("health")).setCountOnly(true).build();
        Status timeout = Status.DEADLINE_EXCEEDED.withDescription("no response within 2 s");
        var call = client.callAsync(KVGrpc.getRangeMethod(), read);
        Status status =
                call.handle((response, e) -> e == null ? Status.OK : Status.fromThrowable(e))
                        .completeOnTimeout(timeout, 2, TimeUnit.SECONDS)
                        .join();
        call.cancel(false);
        return status.getCode() == Status.Code.PERMISSION_DENIED ? Status.OK : status;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static final class HealthCheck {
        @Bean
        @ConditionalOnEnabledHealthIndicator("quorate")
        HealthIndicator quorateHealthIndicator(Client client) {
            return () -> {
                Status status = probe(client);
                return (status.isOk() ? Health.up() : Health.down(status.asException())).build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static final class Metrics {
        @Bean
        MeterBinder quorateClientMetrics(Client client) {
            return Gauge.builder("quorate.up", () -> probe(client).isOk() ? 1 : 0)::register;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockRegistry.class)
    static final class Locks {
        @Bean
        @ConditionalOnMissingBean(LockRegistry.class)
        QuorateLockRegistry quorateLockRegistry(Client client) {
            return new QuorateLockRegistry(client);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({LockRegistry.class, MeterBinder.class})
    static final class LockMetrics {
        @Bean
        MeterBinder quorateLockMetrics(ObjectProvider<QuorateLockRegistry> registry) {
            return meters -> registry.ifUnique(locks -> bind(locks, meters));
        }

        private static void bind(QuorateLockRegistry locks, MeterRegistry meters) {
            meters.gauge("quorate.locks.held", locks, QuorateLockRegistry::heldCount);
            meters.more().counter("quorate.locks.lost", Tags.empty(), locks.lostCount());
        }
    }
}
