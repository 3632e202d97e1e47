package io.quorate.spring;

import io.micrometer.core.instrument.Gauge;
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
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.application.LivenessStateHealthIndicator;
import org.springframework.boot.health.application.ReadinessStateHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.type.AnnotatedTypeMetadata;

import java.util.Map;
import java.util.function.Supplier;

/**
 * Runs an embedded member. Spring closes a bean before the beans that it depends on, so the member
 * outlives its client, and the client outlives its users.
 */
@AutoConfiguration(
        after = ApplicationAvailabilityAutoConfiguration.class,
        beforeName =
                "org.springframework.boot.health.autoconfigure.application.AvailabilityHealthContributorAutoConfiguration")
@ConditionalOnClass(name = "io.quorate.server.QuorateServer")
@Conditional(MemberAutoConfiguration.HasFlags.class)
final class MemberAutoConfiguration {
    private static final System.Logger LOG = System.getLogger("io.quorate.spring");

    @Bean
    QuorateServer quorateServer(QuorateProperties properties) {
        QuorateServer.Builder builder = QuorateServer.builder();
        // The variable QUORATE_MEMBER_DATA_DIR arrives as "data.dir".
        properties.member().forEach((flag, values) -> builder.set(flag.replace('.', '-'), values));
        return builder.start();
    }

    @Bean
    @ConditionalOnMissingBean
    Client quorateClient(QuorateServer member, QuorateProperties properties) {
        return member.client(properties.clientConfig().build());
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

    static final class HasFlags implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return Binder.get(context.getEnvironment()).bind("quorate.member", Map.class).isBound();
        }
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
        MeterBinder quorateMemberMetrics(QuorateServer member) {
            Supplier<Number> isLeader = () -> member.leadership().isLeader() ? 1 : 0;
            return Gauge.builder("quorate.member.leader", isLeader)::register;
        }
    }
}
