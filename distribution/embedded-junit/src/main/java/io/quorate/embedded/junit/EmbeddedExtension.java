package io.quorate.embedded.junit;

import io.quorate.embedded.EmbeddedCluster;
import io.quorate.embedded.EmbeddedServer;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

import java.util.Map;
import java.util.function.Supplier;

/**
 * Fills parameters of the types {@link EmbeddedServer} (in memory) and {@link EmbeddedCluster} (of
 * three), and closes them afterwards.
 *
 * <p>Each test has a new one, which its constructor and its {@code @BeforeEach} and
 * {@code @AfterEach} methods share. One that a {@code @BeforeAll} method has asked for serves all
 * tests of the class instead. Tests may run in parallel.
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

    /** A store looks into those of its class first, and closes what it holds when it ends. */
    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return context.getStore(NAMESPACE)
                .computeIfAbsent(
                        parameter.getParameter().getType(), type -> FACTORIES.get(type).get());
    }
}
