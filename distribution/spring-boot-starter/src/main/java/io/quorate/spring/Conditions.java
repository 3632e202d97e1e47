package io.quorate.spring;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** What the properties select. Unlike in Spring Boot's conditions, an empty value is absent. */
final class Conditions {
    private Conditions() {}

    static boolean selectsMember(Environment environment) {
        return Binder.get(environment)
                .bind("quorate.mode", QuorateProperties.Mode.class)
                .map(mode -> mode == QuorateProperties.Mode.MEMBER)
                .orElseGet(() -> MemberFlags.isAnySet(environment));
    }

    static final class Enabled implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return Binder.get(context.getEnvironment())
                    .bind("quorate.enabled", Boolean.class)
                    .orElse(true);
        }
    }

    static final class Member implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return selectsMember(context.getEnvironment());
        }
    }
}
