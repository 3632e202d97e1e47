package io.quorate.spring;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.api.client.Client;
import io.quorate.api.client.Election;
import io.quorate.api.client.LeaderObserver;
import io.quorate.api.client.Registration;
import io.quorate.api.client.connection.ClientConfig;

import net.javacrumbs.shedlock.core.LockProvider;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.util.Assert;

/** Provides a remote {@link Client} unless there is another, and the beans that use the client. */
@AutoConfiguration(after = MemberAutoConfiguration.class)
@Conditional(Conditions.Enabled.class)
@EnableConfigurationProperties(QuorateProperties.class)
final class QuorateAutoConfiguration {
    @Bean
    static BeanFactoryPostProcessor quoratePropertyCheck(Environment environment) {
        return beans -> QuorateProperties.check(environment);
    }

    @Bean
    static LastToClose quorateCloser() {
        return new LastToClose();
    }

    @Bean
    static ClientLifecycle quorateClientLifecycle(ApplicationContext context) {
        return new ClientLifecycle(context);
    }

    /** Nothing refers to such a bean, so it would never be created. */
    @Bean
    static LazyInitializationExcludeFilter quorateEagerBeans() {
        return LazyInitializationExcludeFilter.forBeanTypes(
                Election.class, Registration.class, LeaderObserver.class);
    }

    @Bean(destroyMethod = "")
    @ConditionalOnMissingBean
    Client quorateClient(
            QuorateProperties properties,
            Environment environment,
            ObjectProvider<SslBundles> bundles,
            LastToClose closer) {
        Assert.state(
                !Conditions.selectsMember(environment),
                "the properties select an embedded member, but the server cannot be loaded; add the dependency io.quorate:quorate-server, and run on Java 25 or later");
        Assert.state(
                !properties.endpoints().isEmpty(),
                "no cluster is configured; set quorate.endpoints for a remote cluster, quorate.member.data-dir for an embedded member, or quorate.enabled=false");
        Assert.state(
                properties.restoreSnapshot() == null,
                "quorate.restore-snapshot restores an embedded member; remove it from a remote client");
        ClientConfig.Builder config = properties.clientConfig().endpoints(properties.endpoints());
        String bundle = properties.sslBundle();
        if (bundle != null) config.tls(bundles.getObject().getBundle(bundle).createSslContext());
        Client client = Client.connect(config.build());
        closer.add(client::close);
        return client;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static final class HealthCheck {
        @Bean
        @ConditionalOnEnabledHealthIndicator("quorate")
        HealthIndicator quorateHealthIndicator(Client client) {
            return () ->
                    ClusterProbe.findProblem(client)
                            .map(reason -> Health.down().withDetail("reason", reason))
                            .orElseGet(Health::up)
                            .build();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static final class Metrics {
        @Bean
        ClientMeters quorateClientMetrics(Client client) {
            return new ClientMeters(client);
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
    @ConditionalOnClass(LockProvider.class)
    static final class ShedLock {
        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        QuorateLockProvider quorateLockProvider(Client client, LastToClose closer) {
            var provider = new QuorateLockProvider(client);
            closer.add(provider::awaitTasks);
            return provider;
        }
    }
}
