package io.quorate.embedded.junit;

import io.quorate.embedded.EmbeddedCluster;
import io.quorate.embedded.EmbeddedServer;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * JUnit extension that resolves parameters of type {@link EmbeddedServer} (in memory) and {@link
 * EmbeddedCluster} (three members), and closes them afterwards.
 *
 * <p>Each test gets a new instance, which it shares with the test class constructor and with its
 * {@code @BeforeEach} and {@code @AfterEach} methods. An instance injected into a
 * {@code @BeforeAll} method is instead shared by all tests of the class. Supports parallel test
 * execution.
 */
public final class EmbeddedExtension implements ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(EmbeddedExtension.class);
    private static final Map<Class<?>, Supplier<AutoCloseable>> FACTORIES =
            Map.of(
                    EmbeddedServer.class,
                    EmbeddedServer::inMemory,
                    EmbeddedCluster.class,
                    () -> EmbeddedCluster.of(3));

    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return FACTORIES.containsKey(parameter.getParameter().getType());
    }

    /**
     * Returns the instance for the current scope. A JUnit store falls back to the store of the test
     * class, and closes its values when its scope ends.
     */
    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return context.getStore(NAMESPACE)
                .computeIfAbsent(
                        parameter.getParameter().getType(),
                        type -> Objects.requireNonNull(FACTORIES.get(type)).get());
    }
}
