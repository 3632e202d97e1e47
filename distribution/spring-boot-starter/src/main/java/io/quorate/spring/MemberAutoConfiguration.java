package io.quorate.spring;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.api.client.Client;
import io.quorate.server.QuorateServer;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.health.application.LivenessStateHealthIndicator;
import org.springframework.boot.health.application.ReadinessStateHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

import java.io.IOException;

/** Runs an embedded member, and provides its client. */
@AutoConfiguration(
        after = ApplicationAvailabilityAutoConfiguration.class,
        beforeName =
                "org.springframework.boot.health.autoconfigure.application.AvailabilityHealthContributorAutoConfiguration")
@ConditionalOnClass(name = "io.quorate.server.QuorateServer")
@Conditional({Conditions.Enabled.class, Conditions.Member.class})
final class MemberAutoConfiguration {
    private static final System.Logger LOG = System.getLogger("io.quorate.spring");

    @Bean
    MemberLifecycle quorateMemberLifecycle(
            ApplicationContext context, QuorateProperties properties, LastToClose closer)
            throws IOException {
        var lifecycle = new MemberLifecycle(context, properties);
        closer.add(lifecycle.member()::close);
        return lifecycle;
    }

    @Bean(destroyMethod = "")
    QuorateServer quorateServer(MemberLifecycle lifecycle) {
        return lifecycle.member();
    }

    @Bean(destroyMethod = "")
    @ConditionalOnMissingBean
    Client quorateClient(QuorateServer member, QuorateProperties properties, LastToClose closer) {
        Client client = member.client(properties.clientConfig().build());
        closer.add(client::close);
        return client;
    }

    /** Waits for Spring Boot to publish CORRECT, which would overwrite an earlier BROKEN. */
    @Bean
    ApplicationListener<AvailabilityChangeEvent<?>> quorateLiveness(
            QuorateServer member, ConfigurableApplicationContext context) {
        return event -> {
            if (event.getState() != LivenessState.CORRECT) return;
            var unused = member.terminated().whenComplete((result, e) -> onEnd(context, e));
        };
    }

    private static void onEnd(ConfigurableApplicationContext context, @Nullable Throwable failure) {
        if (context.isClosed()) return;
        LOG.log(System.Logger.Level.ERROR, "the embedded member has ended unexpectedly", failure);
        AvailabilityChangeEvent.publish(context, LivenessState.BROKEN);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static final class Probes {
        /** Takes the place of Spring Boot's indicator, the only one in the readiness probe. */
        @Bean
        @ConditionalOnMissingBean(name = "readinessStateHealthIndicator")
        HealthIndicator readinessStateHealthIndicator(
                ApplicationAvailability application, QuorateServer member) {
            var standard = new ReadinessStateHealthIndicator(application);
            return () -> combine(member.readiness(), standard, Health.outOfService());
        }

        @Bean
        @ConditionalOnMissingBean(name = "livenessStateHealthIndicator")
        HealthIndicator livenessStateHealthIndicator(
                ApplicationAvailability application, QuorateServer member) {
            var standard = new LivenessStateHealthIndicator(application);
            return () -> combine(member.liveness(), standard, Health.down());
        }

        private static @Nullable Health combine(
                io.quorate.server.Health member, HealthIndicator standard, Health.Builder failed) {
            if (member.ok()) return standard.health();
            return failed.withDetail("reason", member.reason()).build();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static final class Metrics {
        @Bean
        MemberMeters quorateMemberMetrics(QuorateServer member) {
            return new MemberMeters(member);
        }
    }
}
